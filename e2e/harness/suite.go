package harness

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"deliverystat/e2e/replica"
)

// Binary is the program under test. [Main] sets it.
var Binary replica.Binary

// Main runs the tests of a suite, and returns the exit code. It builds the binary unless E2E_BINARY names one, and
// stops the shared broker after the last test.
func Main(m *testing.M) int {
	dir, err := os.MkdirTemp("", "deliverystat-e2e-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer func() { _ = os.RemoveAll(dir) }()

	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute) // the build cache may be empty
	defer cancel()
	Binary, err = replica.UnderTest(ctx, dir)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}

	shared.dir = dir
	code := m.Run()
	shared.stop(code != 0)
	return code
}
