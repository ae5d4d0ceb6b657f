package samples_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/model"
)

func TestTheSummarySaysWhyATimeWasRepaired(t *testing.T) {
	d, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	var out input.Decoded
	d.AnyKey().Decode(&input.Record{Value: []byte(
		`{"delivery_id":"D-1","status":"CREATED","occurred_at":"2026-12-24T01:00:00Z","promised_by":"2027-03-02","starts_at":"2027-03-01T00:00:00Z"}`,
	)}, &out)
	var summary samples.Summary
	summary.Event(&out, 7)

	var text strings.Builder
	_, err = summary.WriteTo(&text)
	require.NoError(t, err)
	require.Contains(t, text.String(), `promised_by was dropped in 1 event, the first in `+samples.Place(7).String()+`: promised_by "2027-03-02" has no time zone: set one in a profile`)
	require.Contains(t, text.String(), "starts_at was trimmed in 1 event, the first in "+samples.Place(7).String()+": it is more than 30 days after the event time")
}
