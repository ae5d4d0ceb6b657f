package jsonvalue

import (
	"encoding/json"
	"strconv"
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
		if !ok {
			return
		}
		require.Equal(t, want, got)
		_, ok = ParseDecimal(text)
		require.Equal(t, json.Valid([]byte(text)), ok)
	})
}
