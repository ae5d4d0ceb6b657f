package report

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/month"
	"deliverystat/kafka"
)

// BenchmarkSummary measures the decoding and the counting of one summary, without Kafka.
func BenchmarkSummary(b *testing.B) {
	var records []*kafka.Record
	for s, err := range month.Summaries(month.Options{First: day(1), Days: 2, PerDay: 2000, Seed: 1}) {
		require.NoError(b, err)
		records = append(records, &kafka.Record{Value: s.Value})
	}
	r := newReading(december("service"))
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		if err := r.add(records[i%len(records)]); err != nil {
			b.Fatal(err)
		}
	}
}
