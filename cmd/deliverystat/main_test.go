package main

import (
	"os"
	"testing"

	"deliverystat/cmd/clitest"
)

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		main()
	}
	clitest.Main(m)
}
