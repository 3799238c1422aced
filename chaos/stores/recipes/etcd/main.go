// Command rift-etcd-client serves the JSON-lines protocol of `rift chaos run` with etcd's clientv3.
package main

import (
	"fmt"
	"log"
	"os"

	"go.etcd.io/etcd/api/v3/version"

	"recipes/riftclient"
)

func main() {
	if len(os.Args) == 2 && os.Args[1] == "--version" {
		fmt.Println("clientv3", version.Version)
		return
	}
	m, err := dial(os.ExpandEnv("$ADDRESS:$ADVERTISE_client"))
	if err != nil {
		log.Fatal(err)
	}
	riftclient.Serve(m)
}
