package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input"
	"deliverystat/model"
)

// Most records of a shared topic may be ignored, so the processors must not decode those records twice.
func TestAnIgnoredRecordNeedsItsWholeValueOnlyWithoutATrace(t *testing.T) {
	d, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	heartbeat := input.Record{Value: []byte(`{"ts_ms":1798120801000}`)}
	var got input.Decoded

	require.False(t, d.DecodeSelected(&heartbeat, &got))

	heartbeat.Trace = &changeevent.Trace{}
	require.True(t, d.DecodeSelected(&heartbeat, &got))
	require.Equal(t, input.IsIgnored, got.Outcome)
}
