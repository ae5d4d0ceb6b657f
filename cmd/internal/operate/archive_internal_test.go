package operate

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/terminal"
)

// A line on a terminal gives way to what is printed for good.
func TestProgressIsOneLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // in which no time passes between two calls
		var out strings.Builder
		line := &terminal.Progress{Terminal: &out}
		showArchiving(line, 0, 1_234_567, 2_000_000)
		showArchiving(line, 0, 1_234_568, 2_000_000) // too soon to be read
		line.Clear()
		line.Clear()

		require.Equal(t, "\r\x1b[K1970-01-01: 1,234,567 of 2,000,000 records, 61%\r\x1b[K", out.String())
	})
}
