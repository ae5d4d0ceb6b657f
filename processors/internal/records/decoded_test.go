package records_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/processors/internal/records"
	"deliverystat/processors/kafka"
)

func TestOnlyATombstoneWithoutItsDeleteIsAnIncident(t *testing.T) {
	profile, err := codecs.ParseProfile([]byte("name: p\nevent: {deleted: remove, except: {kind: [letter]}}"))
	require.NoError(t, err)
	decoder, err := profile.NewDecoder(codecs.FormatAuto)
	require.NoError(t, err)
	const row = `{"delivery_id":"A","status":"CREATED","occurred_at":1790000000`
	values := map[string][]byte{
		"row": []byte(row + `}`), "filtered": []byte(row + `,"kind":"letter"}`), "delete": []byte(row + `,"__deleted":true}`),
		"null":    []byte(`{"schema":{"type":"struct"},"payload":null}`),
		"cleanup": []byte(strings.Replace(row, "CREATED", "DELIVERED", 1) + `,"__deleted":true}`),
	}
	for log, want := range map[string]int{
		"row/A delete/A tombstone/A":             0,
		"row/A cleanup/A tombstone/A":            0,
		"tombstone/A":                            0, // its delete was read before a restart
		"row/B compacted/A tombstone/A":          0,
		"row/A report/A":                         0,
		"row/A tombstone/A":                      1,
		"row/A null/A":                           1,
		"row/A filtered/B tombstone/A":           1,
		"tombstone/A tombstone/B tombstone/C":    2,
		"row/A delete/B tombstone/B tombstone/A": 1,
	} {
		var in records.Decoded
		in.Init("orders")
		got := 0
		for offset, step := range strings.Fields(log) {
			kind, key, _ := strings.Cut(step, "/")
			r := &kafka.Record{Key: []byte(key), Offset: int64(offset), Timestamp: time.Unix(1790000000, 0)}
			if kind == "compacted" {
				continue
			} else if kind == "report" {
				r.Headers = []*kafka.Header{{Key: []byte(records.HeaderSourceReport)}}
			}
			in.Reset(r)
			in.Record.Key, in.Record.Value = key, values[kind]
			decoder.AnyKey().Decode(&in.Record, &in.Decoded)
			if found, ok := in.Incident(r, "orders", time.Now); ok {
				require.Equal(t, codecs.CauseDeleteAsTombstone, found.Cause)
				got++
			}
		}
		require.Equal(t, want, got, log)
	}
}
