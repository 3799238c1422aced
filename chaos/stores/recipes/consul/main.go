// Command rift-consul-client serves the JSON-lines protocol of `rift chaos run` with Consul's api.
package main

import (
	"fmt"
	"log"
	"os"
	"runtime/debug"
	"strings"

	"github.com/hashicorp/consul/api"

	"recipes/riftclient"
)

func driverVersion() string {
	if build, ok := debug.ReadBuildInfo(); ok {
		for _, module := range build.Deps {
			if module.Path == "github.com/hashicorp/consul/api" {
				return strings.TrimPrefix(module.Version, "v")
			}
		}
	}
	return "unknown"
}

func main() {
	if len(os.Args) == 2 && os.Args[1] == "--version" {
		fmt.Println("consul/api", driverVersion())
		return
	}
	client, err := api.NewClient(&api.Config{Scheme: "http", Address: os.ExpandEnv("$ADDRESS:8500")})
	if err != nil {
		log.Fatal(err)
	}
	riftclient.Serve(server{client, len(strings.Fields(os.Getenv("ADDRESSES")))})
}
