package codecs_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

func TestAFilterOnABooleanMatchesAsPsqlWritesIt(t *testing.T) {
	p, err := codecs.ParseProfile([]byte("name: p\nevent:\n  delivery_id: id\n  status: status\n  occurred_at: occurred_at\n  except: {is_test: [true]}\n"))
	require.NoError(t, err)
	d, err := p.NewDecoder(codecs.FormatAuto)
	require.NoError(t, err)
	for value, want := range map[string]codecs.Outcome{`true`: codecs.IsIgnored, `"t"`: codecs.IsIgnored, `false`: codecs.IsEvent, `"f"`: codecs.IsEvent} {
		var out codecs.Decoded
		d.Decode(&codecs.Record{Key: "D-1", Value: []byte(`{"id":"D-1","status":"CREATED","occurred_at":"2026-12-17T07:21:22Z","is_test":` + value + `}`)}, &out)
		require.Equal(t, want, out.Outcome, value)
	}
}
