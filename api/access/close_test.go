package access_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/api/access"
)

func TestOnlyTheClosePermissionCloses(t *testing.T) {
	for line, want := range map[string]access.Token{
		"t night desk write":       {Secret: "t", Name: "night desk", Write: true},
		"t night desk close":       {Secret: "t", Name: "night desk", Close: true},
		"t night desk write,close": {Secret: "t", Name: "night desk", Write: true, Close: true},
		"t month close write":      {Secret: "t", Name: "month close", Write: true},
	} {
		got, err := access.ParseTokens([]byte(line))
		require.NoError(t, err, line)
		require.Equal(t, []access.Token{want}, got, line)
	}
	for _, line := range []string{"t close", "t write,close", "t Month Close", "t desk write close", "t desk write, close", "t desk write,"} {
		_, err := access.ParseTokens([]byte(line))
		require.ErrorContains(t, err, "TOKEN NAME write,close", line)
	}
}
