package scenario

import (
	"maps"

	"deliverystat/codecs/codecstest"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// FinalStatuses returns the status in which each delivery of a fixture is counted.
func FinalStatuses(f *codecstest.Fixture) map[string]string {
	want := maps.Clone(f.Want)
	if f.Name == "mariadb-f-resnapshot.subset" {
		// Somebody had changed a row of its outbox to CANCELLED. Such a row is immutable: what the log said of
		// it takes precedence over a snapshot.
		want["dlv-0018"] = "DELIVERING"
	}
	return want
}

// AsCaptured returns the records of a fixture with the keys, values, headers,
// timestamps and partitions that they had.
func AsCaptured(f codecstest.Fixture, topic string) []kafka.Record {
	records := make([]kafka.Record, len(f.Records))
	for i, in := range f.Records {
		records[i] = kafka.Record{Topic: topic, Partition: in.Partition, Timestamp: in.Timestamp, Key: in.Key, Value: in.Value}
		for _, h := range in.Headers {
			records[i].Headers = append(records[i].Headers, kafka.Header{Key: h.Key, Value: h.Value})
		}
	}
	return records
}

// Tally counts deliveries by their final status.
func Tally(statuses map[string]string) harness.Truth {
	out := harness.Truth{Counts: map[string]int64{}, Closed: map[string]int64{}}
	for _, status := range statuses {
		switch status {
		case "DELIVERED", "CANCELLED":
			out.Closed[status]++
		default:
			out.Counts[status]++
			out.Live++
		}
	}
	return out
}
