package input_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/model"
)

const correction = `{"deliverystat_correction":{"kind":"close","by":"night desk","reason":"a \"duplicate\"","as_of":"2026-11-30T01:00:00Z"},` +
	`"delivery_id":"D-1","status":"CANCELLED","occurred_at":"2026-11-30T01:00:00Z"}`

func TestEveryInputReadsACorrection(t *testing.T) {
	mapped, err := input.ParseProfile([]byte("name: acme\nevent: {delivery_id: no, status: state, occurred_at: at, only: {type: [changed]}}\n"))
	require.NoError(t, err)
	builtin, _ := input.BuiltinProfile(input.BuiltinProfileName)
	for _, profile := range []*input.Profile{builtin, mapped} {
		for _, format := range input.Formats() {
			decoder, err := profile.NewDecoder(format)
			require.NoError(t, err)
			var d input.Decoded

			decoder.Decode(&input.Record{Key: `{"no":"D-1"}`, Value: []byte(correction)}, &d)

			require.Equal(t, input.IsEvent, d.Outcome, "%s, %s: %s", profile.Name(), format, d.Detail)
			require.Equal(t, &model.Correction{
				Kind: "close", By: "night desk", Reason: `a "duplicate"`, AsOf: time.Date(2026, 11, 30, 1, 0, 0, 0, time.UTC),
			}, d.Event.Correction)
			require.Equal(t, correction, string(input.EncodeNative(&d.Event, profile.Lifecycle()))) //nolint:testifylint // the mark must come first
		}
	}
}

// FuzzCorrection checks that whatever is accepted as a correction survives a source, a row and a summary.
func FuzzCorrection(f *testing.F) {
	const prefix = `{"deliverystat_correction":`
	f.Add(correction[len(prefix):])
	f.Add(`{"kind":"close","by":"","reason":"x","as_of":"9999-01-01T00:00:00Z"},"delivery_id":"D","status":"FAILED","occurred_at":1798107304}`)
	f.Add(`null}`)
	lifecycle := model.BuiltinLifecycle()
	decoder, err := input.NewDecoder(input.FormatAuto, lifecycle)
	require.NoError(f, err)
	f.Fuzz(func(t *testing.T, rest string) {
		var d, again input.Decoded
		if decoder.Decode(&input.Record{Value: []byte(prefix + rest)}, &d); d.Outcome != input.IsEvent {
			return
		}
		e := &d.Event
		decoder.Decode(&input.Record{Value: input.EncodeNative(e, lifecycle)}, &again)
		require.Equal(t, d, again)

		row, err := stored.ReadRow(lifecycle, stored.AppendRow(lifecycle, nil, &model.Row{
			Latest:   model.OrderKey{OccurredAt: e.OccurredAt, Status: e.Status, Hash: e.Hash},
			Timeline: []model.StatusTimes{{Status: e.Status, First: e.OccurredAt, Last: e.OccurredAt}}, Corrections: model.Corrections("").With(lifecycle, e),
		}))
		require.NoError(t, err)
		var summary codecs.Summary
		require.NoError(t, codecs.ReadSummary(codecs.AppendSummary(lifecycle, nil, "D", row, model.Closing{}, model.Arrival{}), &summary))
		require.Equal(t, e.Correction, summary.Correction)
		require.Equal(t, e.Correction, summary.Timeline[0].Correction)
	})
}
