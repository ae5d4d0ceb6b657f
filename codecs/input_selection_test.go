package codecs_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/changeevent"
)

// Most records of a shared topic may be ignored, so the processors must not decode those records twice.
func TestAnIgnoredRecordNeedsItsWholeValueOnlyWithoutATrace(t *testing.T) {
	d, err := codecs.NewDecoder(codecs.FormatAuto, codecs.BuiltinLifecycle())
	require.NoError(t, err)
	heartbeat := codecs.Record{Value: []byte(`{"ts_ms":1798120801000}`)}
	var got codecs.Decoded

	require.False(t, d.DecodeSelected(&heartbeat, &got))

	heartbeat.Trace = &changeevent.Trace{}
	require.True(t, d.DecodeSelected(&heartbeat, &got))
	require.Equal(t, codecs.IsIgnored, got.Outcome)
}
