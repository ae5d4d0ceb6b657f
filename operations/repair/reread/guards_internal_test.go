package reread

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
)

func TestHasPathReadsTheDescriptionOfAMapping(t *testing.T) {
	profile, err := input.ParseProfile([]byte(
		"name: p\nevent: {delivery_id: id, status: state, occurred_at: at, region: area, service: service, promised_by: {date: day}}"))
	require.NoError(t, err)
	decoder, err := profile.NewDecoder(input.FormatAuto)
	require.NoError(t, err)

	for field, want := range map[string]bool{"region": true, "promised_by": true, "service": false, "store_id": false} {
		require.Equal(t, want, hasPath(decoder, field), field)
	}
}
