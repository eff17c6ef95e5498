// Command kine is kine, unchanged, at the version that go.mod pins: it offers etcd's API over
// SQLite, PostgreSQL or NATS. kab starts it on machines that have no kine but can reach Go modules.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/k3s-io/kine/pkg/app"
)

func main() {
	if err := app.New().Run(os.Args); err != nil && !errors.Is(err, context.Canceled) {
		fmt.Fprintf(os.Stderr, "kine: %v\n", err)
		os.Exit(1)
	}
}
