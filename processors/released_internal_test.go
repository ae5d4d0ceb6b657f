package processors

import (
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

// A field that one of the two conversions forgets would let readers and processors count with different settings.
func TestReleasedSettingsConvertWithoutLoss(t *testing.T) {
	s := DefaultSettings()
	decoder, err := codecs.NewDecoder(codecs.FormatNative, s.Lifecycle)
	require.NoError(t, err)
	s.SetDecoder(decoder)
	s.TerminalSkew, s.Dimensions, s.Mapping, s.EventsTopic = time.Second, []codecs.Attribute{0}, "mapping", "events"

	for _, settings := range []any{*s, *s.rules()} {
		for field, value := range reflect.ValueOf(settings).Fields() {
			require.False(t, value.IsZero(), "%T lacks %s", settings, field.Name)
		}
	}
	back, err := releasedSettings(s.rules(), nil)
	require.NoError(t, err)
	require.Equal(t, s, back)
}

// Views call these for each row.
func TestReleasedRulesAllocateNothing(t *testing.T) {
	s := DefaultSettings()
	row := s.Apply(nil, &codecs.Event{Status: s.Lifecycle.First(), OccurredAt: codecs.MinEventTime}, NewStreamTime()).Row
	checkpointRow := &codecs.Progress{Settings: s.Values()}
	var buffer codecs.RowBuffer
	encoded := s.Lifecycle.AppendRow(nil, row)
	require.Zero(t, testing.AllocsPerRun(10, func() {
		s.At(checkpointRow).RowState(row, StreamTimeOf(checkpointRow))
		s.AbandonsAt(ActiveAt(row))
		_, _ = s.ReadRow(&buffer, encoded)
	}))
}
