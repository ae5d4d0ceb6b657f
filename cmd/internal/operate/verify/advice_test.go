package verify_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
)

// advice returns the first command that a report advises.
func advice(t *testing.T, report clitest.Outcome) string {
	t.Helper()
	line := regexp.MustCompile(`(?m)^ +run: (.*)$`).FindStringSubmatch(report.Stdout)
	require.NotNil(t, line, report.Stdout+report.Stderr)
	return line[1]
}

func runAsPrinted(t *testing.T, command string) clitest.Outcome {
	t.Helper()
	arguments, found := strings.CutPrefix(command, "deliverystat ")
	require.True(t, found, command)
	return clitest.Invoke(t, strings.Fields(arguments)...)
}
