//go:build chaos

package chaos_test

import (
	"os"
	"testing"

	"deliverystat/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }
