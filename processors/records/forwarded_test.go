package records_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka"
	"deliverystat/processors/records"
)

func stamped(header string) *kafka.Record {
	return &kafka.Record{Timestamp: time.UnixMilli(5000), Headers: []*kafka.Header{{Key: []byte(records.HeaderForwarded), Value: []byte(header)}}}
}

func TestACopyHasTheTimestampOfItsOriginalUnlessThatIsLater(t *testing.T) {
	for header, want := range map[string]int64{"3/7/4000": 4000, "3/7/6000": 5000, "3/7/-1": 5000, "3/7": 5000, "": 5000} {
		require.Equal(t, time.UnixMilli(want).UnixNano(), records.Timestamp(stamped(header)), header)
	}
}

func FuzzOriginalOf(f *testing.F) {
	f.Add("3/1207/1796000400000")
	f.Add("2147483648/0/9223372036854775807")
	f.Fuzz(func(t *testing.T, header string) {
		original, _ := records.OriginalOf(stamped(header))
		require.GreaterOrEqual(t, original.Partition, int32(0))
		require.GreaterOrEqual(t, original.Offset, int64(0))
		require.LessOrEqual(t, records.Timestamp(stamped(header)), time.UnixMilli(5000).UnixNano())
	})
}
