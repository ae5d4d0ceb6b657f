package corrections_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTenInvalidRowsOfEachCauseAreListed(t *testing.T) {
	var text strings.Builder
	text.WriteString("delivery_id,status,occurred_at\n")
	for i := range 600 {
		fmt.Fprintf(&text, "A-%d,CREATED,day %[1]d\n", i)
		fmt.Fprintf(&text, "B-%d,CREATED,%02d/%02d/2025 10:00Z\n", i, 1+i%5, 6+i%7)
	}
	text.WriteString("C,,2025-11-30T10:05:00Z\n")

	listed := read(t, text.String(), "").Invalid.String()

	require.Equal(t, 10, strings.Count(listed, "is not a timestamp"), listed)
	require.Equal(t, 10, strings.Count(listed, "dates: day-first"), listed)
	require.Regexp(t, "\nline 1202: status is missing.*\nand 1180 more\n$", listed)
}
