package codecs_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

const correction = `{"deliverystat_correction":{"kind":"close","by":"night desk","reason":"a \"duplicate\"","as_of":"2026-11-30T01:00:00Z"},` +
	`"delivery_id":"D-1","status":"CANCELLED","occurred_at":"2026-11-30T01:00:00Z"}`

func TestEveryInputReadsACorrection(t *testing.T) {
	mapped, err := codecs.ParseProfile([]byte("name: acme\nevent: {delivery_id: no, status: state, occurred_at: at, only: {type: [changed]}}\n"))
	require.NoError(t, err)
	builtin, _ := codecs.BuiltinProfile(codecs.BuiltinProfileName)
	for _, profile := range []*codecs.Profile{builtin, mapped} {
		for _, format := range codecs.Formats() {
			decoder, err := profile.NewDecoder(format)
			require.NoError(t, err)
			var d codecs.Decoded

			decoder.Decode(&codecs.Record{Key: `{"no":"D-1"}`, Value: []byte(correction)}, &d)

			require.Equal(t, codecs.IsEvent, d.Outcome, "%s, %s: %s", profile.Name(), format, d.Detail)
			require.Equal(t, &codecs.Correction{
				Kind: "close", By: "night desk", Reason: `a "duplicate"`, AsOf: time.Date(2026, 11, 30, 1, 0, 0, 0, time.UTC),
			}, d.Event.Correction)
			require.Equal(t, correction, string(codecs.EncodeNative(&d.Event, profile.Lifecycle()))) //nolint:testifylint // the mark must come first
		}
	}
}

// FuzzCorrection checks that whatever is accepted as a correction survives a source, a row and a summary.
func FuzzCorrection(f *testing.F) {
	const prefix = `{"deliverystat_correction":`
	f.Add(correction[len(prefix):])
	f.Add(`{"kind":"close","by":"","reason":"x","as_of":"9999-01-01T00:00:00Z"},"delivery_id":"D","status":"FAILED","occurred_at":1798107304}`)
	f.Add(`null}`)
	lifecycle := codecs.BuiltinLifecycle()
	decoder, err := codecs.NewDecoder(codecs.FormatAuto, lifecycle)
	require.NoError(f, err)
	f.Fuzz(func(t *testing.T, rest string) {
		var d, again codecs.Decoded
		if decoder.Decode(&codecs.Record{Value: []byte(prefix + rest)}, &d); d.Outcome != codecs.IsEvent {
			return
		}
		e := &d.Event
		decoder.Decode(&codecs.Record{Value: codecs.EncodeNative(e, lifecycle)}, &again)
		require.Equal(t, d, again)

		row, err := codecs.ReadRow(lifecycle, codecs.AppendRow(lifecycle, nil, &codecs.Row{
			Winner:   codecs.OrderKey{OccurredAt: e.OccurredAt, Status: e.Status, Hash: e.Hash},
			Timeline: []codecs.StatusTimes{{Status: e.Status, First: e.OccurredAt, Last: e.OccurredAt}}, Corrections: codecs.Corrections("").With(lifecycle, e),
		}))
		require.NoError(t, err)
		var summary codecs.Summary
		require.NoError(t, codecs.ReadSummary(codecs.AppendSummary(lifecycle, nil, "D", row, codecs.Closing{}), &summary))
		require.Equal(t, e.Correction, summary.Correction)
		require.Equal(t, e.Correction, summary.Timeline[0].Correction)
	})
}
