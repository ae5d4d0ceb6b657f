package report_test

import (
	"testing"

	"deliverystat/cmd/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }
