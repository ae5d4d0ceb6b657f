package samples_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/samples"
)

func TestShortenedIDs(t *testing.T) {
	for _, id := range []string{"6.01234E+12", "6,01234E+12", "1E+15"} {
		require.True(t, samples.IsShortened(id), id)
	}
	for _, id := range []string{"", "6012341401663", "E+12", "A1.5E+12", "6.01234E+12-1", "12E12", "601234E+12"} {
		require.False(t, samples.IsShortened(id), id)
	}

	var summary samples.Summary
	var b strings.Builder
	summary.Delivery("6012341401663", 1<<24)
	_, err := summary.WriteTo(&b)
	require.NoError(t, err)
	require.Empty(t, b.String())

	summary.Delivery("6.01234E+12", 3<<24)
	summary.Delivery("7.01234E+12", 2<<24)
	_, err = summary.WriteTo(&b)
	require.NoError(t, err)
	require.Contains(t, b.String(), `Warning: the delivery IDs of 2 events were shortened by a spreadsheet, the first in line 2 to "7.01234E+12"`)
	require.Contains(t, b.String(), "format the column as text")
}
