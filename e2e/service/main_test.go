//go:build e2e

package service_test

import (
	"os"
	"testing"

	"deliverystat/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }
