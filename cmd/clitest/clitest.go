// Package clitest runs commands, and whole services, in the process of a test and on an in-memory broker.
package clitest

import (
	"flag"
	"testing"

	"go.uber.org/goleak"
)

// Update is true if tests are to rewrite the documentation that they otherwise compare with.
var Update = flag.Bool("update", false, "rewrite docs/reference/commands.md, and the output in the guides")

// Main runs the tests of a package, and fails if a command has left a goroutine behind.
func Main(m *testing.M) {
	goleak.VerifyTestMain(m,
		// sarama counts with go-metrics, whose one ticker is never stopped.
		goleak.IgnoreTopFunction("github.com/rcrowley/go-metrics.(*meterArbiter).tick"),
		// A closed LevelDB drains its buffers for a second more.
		goleak.IgnoreTopFunction("github.com/syndtr/goleveldb/leveldb.(*DB).mpoolDrain"))
}
