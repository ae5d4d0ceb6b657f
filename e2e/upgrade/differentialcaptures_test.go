//go:build e2e

package upgrade_test

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/codecstest"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/scenario"
)

// The captures have stores of their own, so a header gives their deliveries the name of the stream.
const (
	streamHeader   = "stream"
	captureProfile = "name: captured\nevent:\n  store_id: $header." + streamHeader + "\n"
)

// capturedComparisons returns what Debezium has really written. Captures of different days would evict each other.
func capturedComparisons(t *testing.T) []comparison {
	t.Helper()
	sources := comparison{name: "captures as sources", profile: captureProfile, anyWarning: true}
	input := comparison{name: "captures as the input", profile: captureProfile, anyWarning: true, direct: true}
	for _, f := range codecstest.Fixtures() {
		s := capturedStream(&f)
		sources.streams = append(sources.streams, s)
		if !f.OtherKeys {
			input.streams = append(input.streams, s)
		}
	}
	return []comparison{sources, input, {name: "numeric columns", profile: captureProfile, anyWarning: true, streams: numericStreams(t)}}
}

// capturedStream gives the deliveries of a fixture IDs that no other fixture has.
func capturedStream(f *codecstest.Fixture) comparedStream {
	s := comparedStream{name: f.Name, records: scenario.AsCaptured(*f, ""), want: figures{}}
	for i := range s.records {
		r := &s.records[i]
		for _, prefix := range []string{"dlv-", "배달-"} {
			r.Key = bytes.ReplaceAll(r.Key, []byte(prefix), []byte(f.Name+prefix))
			r.Value = bytes.ReplaceAll(r.Value, []byte(prefix), []byte(f.Name+prefix))
		}
		r.Headers = append(r.Headers, kafka.Header{Key: streamHeader, Value: []byte(s.name)})
	}
	counts := scenario.Tally(scenario.FinalStatuses(f))
	maps.Copy(s.want, counts.Counts)
	maps.Copy(s.want, counts.Closed)
	s.want["stuck"] = counts.Live // they were captured long ago
	s.want = harness.NonZero(s.want)
	return s
}

// numericStreams returns the two captures of a table whose delivery ID is a decimal. Only a schema makes that readable.
func numericStreams(t *testing.T) []comparedStream {
	t.Helper()
	const mapping = captureProfile + "  zone: Asia/Seoul\n  deleted: CANCELLED\n"
	streams := map[bool]*comparedStream{
		false: {name: "without-schemas", mapping: mapping, want: figures{}},
		true:  {name: "with-schemas", mapping: mapping, want: figures{"DELIVERED": 1, "CANCELLED": 1}},
	}
	file, err := os.ReadFile("../../codecs/testdata/changes/postgres-numeric.jsonl")
	require.NoError(t, err)
	for line := range bytes.Lines(file) {
		var captured struct {
			Schema     bool
			Timestamp  int64
			Key, Value string
		}
		require.NoError(t, json.Unmarshal(line, &captured))
		s := streams[captured.Schema]
		r := kafka.Record{Timestamp: time.UnixMilli(captured.Timestamp), Key: []byte(captured.Key), Headers: []kafka.Header{{Key: streamHeader, Value: []byte(s.name)}}}
		if captured.Value != "" {
			r.Value = []byte(captured.Value)
		}
		s.records = append(s.records, r)
	}
	return []comparedStream{*streams[false], *streams[true]}
}
