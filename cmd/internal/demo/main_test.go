package demo_test

import (
	"testing"

	"deliverystat/cmd/internal/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }
