package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
)

func TestAFilterOnABooleanMatchesAsPsqlWritesIt(t *testing.T) {
	p, err := input.ParseProfile([]byte("name: p\nevent:\n  delivery_id: id\n  status: status\n  occurred_at: occurred_at\n  except: {is_test: [true]}\n"))
	require.NoError(t, err)
	d, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	for value, want := range map[string]input.Outcome{`true`: input.IsIgnored, `"t"`: input.IsIgnored, `false`: input.IsEvent, `"f"`: input.IsEvent} {
		var out input.Decoded
		d.Decode(&input.Record{Key: "D-1", Value: []byte(`{"id":"D-1","status":"CREATED","occurred_at":"2026-12-17T07:21:22Z","is_test":` + value + `}`)}, &out)
		require.Equal(t, want, out.Outcome, value)
	}
}
