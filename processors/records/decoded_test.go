package records_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors/records"
)

func TestATombstoneThatNamesNoDeliveryIsAnIncidentWithoutItsDelete(t *testing.T) {
	profile, err := input.ParseProfile([]byte("name: p\nevent: {deleted: remove, except: {kind: [letter]}}"))
	require.NoError(t, err)
	decoder, err := profile.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	now := func() time.Time { return time.Unix(1790000000, 0) }
	const row = `{"delivery_id":"A","status":"CREATED","occurred_at":1790000000`
	values := map[string][]byte{
		"row": []byte(row + `}`), "filtered": []byte(row + `,"kind":"letter"}`), "delete": []byte(row + `,"__deleted":true}`),
		"null":    []byte(`{"schema":{"type":"struct"},"payload":null}`),
		"cleanup": []byte(strings.Replace(row, "CREATED", "DELIVERED", 1) + `,"__deleted":true}`),
	}
	for log, want := range map[string]int{
		"row/4 delete/4 tombstone/4":             0,
		"row/4 cleanup/4 tombstone/4":            0,
		"row/4 delete/4 gap tombstone/4":         0,
		"tombstone/4":                            0, // its delete was read before a restart
		"row/5 gap gap tombstone/4":              0, // compaction
		"row/5 gap old/4":                        0,
		"row/4 report/4":                         0,
		"row/4 tombstone/4":                      1,
		"row/4 gap tombstone/4":                  1, // a transaction marker
		"row/4 null/4":                           1,
		"row/4 filtered/4 tombstone/4":           1,
		"tombstone/4 tombstone/5 tombstone/6":    2,
		"row/4 delete/5 tombstone/5 tombstone/4": 1,
	} {
		var in records.Decoded
		in.Init("orders")
		got := 0
		for offset, step := range strings.Fields(log) {
			kind, key, _ := strings.Cut(step, "/")
			key = `{"serial":` + key + `}`
			r := &kafka.Record{Key: []byte(key), Offset: int64(offset), Timestamp: now()}
			switch kind {
			case "gap":
				continue
			case "old":
				r.Timestamp = now().Add(-time.Hour)
			case "report":
				r.Headers = []*kafka.Header{{Key: []byte(records.HeaderSourceReport)}}
			}
			in.Reset(r)
			in.Record.Key, in.Record.Value = key, values[kind]
			decoder.AnyKey().Decode(&in.Record, &in.Decoded)
			if found, ok := in.Incident(r, "orders", now); ok {
				require.Equal(t, model.CauseDeleteAsTombstone, found.Cause)
				got++
			}
		}
		require.Equal(t, want, got, log)
	}
}
