// Reads list-append transactions from standard input, and prints the keyspaces that Porcupine finds
// not linearizable as one object: those that are not strictly serializable. With the argument
// "serializable", all transactions count as concurrent. It shares no code with `rift check`.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"math"
	"os"

	"github.com/anishathalye/porcupine"
)

type transaction struct {
	Ks, Type    string
	Start, Time int64
	Value       [][3]any
}

type lists [16]string // by key

// A transaction with an unknown outcome shows nothing. If it never happened, it fits at the end.
func step(state, input, _ any) (bool, any) {
	next, txn := state.(lists), input.(transaction)
	for _, one := range txn.Value {
		key := int(one[1].(float64))
		if one[0] == "append" {
			next[key] += fmt.Sprintln(one[2])
			continue
		}
		seen := ""
		elements, _ := one[2].([]any)
		for _, element := range elements {
			seen += fmt.Sprintln(element)
		}
		if txn.Type == "ok" && seen != next[key] {
			return false, state
		}
	}
	return true, next
}

func main() {
	histories := map[string][]porcupine.Operation{}
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var txn transaction
		if err := input.Decode(&txn); err != nil {
			log.Fatal(err)
		}
		if txn.Type == "info" || os.Args[1] == "serializable" {
			txn.Time = math.MaxInt64
		}
		if txn.Type != "fail" {
			histories[txn.Ks] = append(histories[txn.Ks], porcupine.Operation{Call: txn.Start, Input: txn, Return: txn.Time})
		}
	}
	for keyspace, history := range histories {
		if !porcupine.CheckOperations(porcupine.Model{Init: func() any { return lists{} }, Step: step}, history) {
			fmt.Println(keyspace)
		}
	}
}
