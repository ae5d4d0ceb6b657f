package harness

import (
	"os"
	"strings"
	"sync"
	"testing"
	"time"
)

// These limits bound a hang. They measure nothing.
const (
	patience = time.Minute
	// LongPatience is for downloads, the start of outside programs, and tests that call [AllowLongWaits].
	LongPatience = 5 * time.Minute
)

// longWaits has the names of the running tests that have called AllowLongWaits.
var longWaits sync.Map

// AllowLongWaits raises the limit of each wait and command to [LongPatience], for a test and its subtests. It is for
// tests that wait for a long timer of the service or of Kafka, or that process a large input.
func AllowLongWaits(t testing.TB) {
	longWaits.Store(t.Name(), true)
	t.Cleanup(func() { longWaits.Delete(t.Name()) })
}

// patienceOf returns the limit of a wait. E2E_PATIENT is for a busy machine, and E2E_RACE slows the binary down.
func patienceOf(t testing.TB) time.Duration {
	if os.Getenv("E2E_PATIENT") != "" || os.Getenv("E2E_RACE") != "" {
		return LongPatience
	}
	names := strings.Split(t.Name(), "/")
	for depth := range names {
		if _, allowed := longWaits.Load(strings.Join(names[:depth+1], "/")); allowed {
			return LongPatience
		}
	}
	return patience
}
