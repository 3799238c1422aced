// Command rift-etcd-client serves the JSON-lines protocol of `rift chaos run` with etcd's clientv3.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/version"
)

type request struct {
	ID                   uint64
	F, Level, Key, Value string
	Expected             *string
	Delta                int64
	TTL                  int64 `json:"ttl_ms"`
	Timeout              int64 `json:"timeout_ms"`
}

var (
	errCondition   = errors.New("condition")
	errUnsupported = errors.New("unsupported")
)

func answer(m member, r request) map[string]any {
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(r.Timeout)*time.Millisecond)
	defer cancel()
	value, err := m.invoke(ctx, r)
	switch {
	case err == nil:
		return map[string]any{"id": r.ID, "type": "ok", "value": value}
	case err == errCondition:
		return map[string]any{"id": r.ID, "type": "fail", "error": err.Error(), "value": value}
	case err == errUnsupported || hadNoEffect(err):
		return map[string]any{"id": r.ID, "type": "fail", "error": err.Error()}
	}
	return map[string]any{"id": r.ID, "type": "info", "error": err.Error()}
}

func main() {
	if len(os.Args) == 2 && os.Args[1] == "--version" {
		fmt.Println("clientv3", version.Version)
		return
	}
	m, err := dial("127.0.0.1:" + os.Getenv("ADVERTISE_client"))
	if err != nil {
		log.Fatal(err)
	}
	requests, replies := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var output sync.Mutex
	for {
		var r request
		if err := requests.Decode(&r); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		go func() {
			reply := answer(m, r)
			output.Lock()
			defer output.Unlock()
			if err := replies.Encode(reply); err != nil {
				log.Fatal(err)
			}
		}()
	}
}
