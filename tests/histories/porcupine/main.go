// Reads a history in Jepsen's format from standard input, and prints the keys that Porcupine finds
// not linearizable. It shares no code with `rift check`. A key with an "add" is a counter.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"math"
	"os"

	"github.com/anishathalye/porcupine"
)

type event struct {
	Process int
	Time    int64
	Type    string
	F       string
	Value   [2]any // the key and the value
}

// The state is nil or a float64. The output of an operation is its last event.
func step(state, _, output any) (bool, any) {
	last := output.(event)
	value := last.Value[1]
	switch last.F {
	case "read":
		return state == value, state
	case "write", "delete":
		return true, value
	case "add":
		return true, state.(float64) + value.(float64)
	}
	pair := value.([]any)
	if state == pair[0] {
		return true, pair[1]
	}
	return last.Type != "ok", state
}

func main() {
	operations := map[any][]porcupine.Operation{}
	initial := map[any]any{}
	pending := map[int]event{}
	record := func(first, last event) {
		if last.Type == "fail" || (last.Type != "ok" && last.F == "read") {
			return
		}
		if last.Type != "ok" {
			last.Time = math.MaxInt64
		}
		key := first.Value[0]
		operations[key] = append(operations[key], porcupine.Operation{Call: first.Time, Output: last, Return: last.Time})
	}
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var one event
		if err := input.Decode(&one); err != nil {
			log.Fatal(err)
		}
		if one.F == "add" {
			initial[one.Value[0]] = 0.0
		}
		if one.Type == "invoke" {
			pending[one.Process] = one
			continue
		}
		record(pending[one.Process], one)
		delete(pending, one.Process)
	}
	for _, first := range pending {
		record(first, first)
	}
	for key, history := range operations {
		model := porcupine.Model{Init: func() any { return initial[key] }, Step: step}
		if !porcupine.CheckOperations(model, history) {
			fmt.Println(key)
		}
	}
}
