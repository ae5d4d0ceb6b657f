package report

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/month"
)

// BenchmarkSummaries measures the decoding and the counting of one batch, without Kafka.
func BenchmarkSummaries(b *testing.B) {
	var values [][]byte
	for s, err := range month.Summaries(month.Options{First: day(1), Days: 2, PerDay: 2000, Seed: 1}) {
		require.NoError(b, err)
		values = append(values, s.Value)
	}
	r := newReading(december("service"))
	b.ReportAllocs()
	for b.Loop() {
		if err := r.add(values[:decodedAtOnce]...); err != nil {
			b.Fatal(err)
		}
	}
}
