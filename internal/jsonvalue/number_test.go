package jsonvalue

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzIntegersAreReadAsByTheStandardLibrary(f *testing.F) {
	for _, text := range []string{"", "0", "007", "-5", "+5", "1798106400123", "999999999999999999", "9223372036854775807", "9223372036854775808", "12a"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		want, err := strconv.ParseInt(text, 10, 64)
		got, ok := ParseInteger(text)
		require.Equal(t, err == nil, ok)
		if ok {
			require.Equal(t, want, got)
		}
		if strings.HasPrefix(text, "-") {
			return
		}
		// A negative number takes the general path.
		negative, isNumber := ParseDecimal("-" + text)
		positive, ok := ParseDecimal(text)
		require.Equal(t, isNumber, ok)
		negative.Negative = false
		require.Equal(t, negative, positive)
	})
}
