package archive

import (
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka"
)

// BenchmarkObject writes 100,000 summaries as they are on an ordinary day.
func BenchmarkObject(b *testing.B) {
	records := make([]*kafka.Record, 10_000)
	for i := range records {
		at := func(minutes int) string {
			return time.Unix(1_796_000_000+int64(60*minutes+7*i), int64(i)*1000).UTC().Format(time.RFC3339Nano)
		}
		records[i] = &kafka.Record{Offset: int64(i), Timestamp: time.Unix(1_796_000_000, 0), Key: []byte("D"), Value: fmt.Appendf(nil,
			`{"delivery_id":"D-20261130-%08d","outcome":"DELIVERED","status":"DELIVERED","order_id":"O-%08d","store_id":"S-%d","region":"seoul","service":"courier-a",`+
				`"opened_at":%q,"closed_at":%q,"duration_seconds":2400.123456,"timeline":[`+
				`{"status":"CREATED","first":%[4]q,"last":%[4]q,"seconds":600.5},{"status":"ASSIGNED","first":%[6]q,"last":%[6]q,"seconds":600.25},`+
				`{"status":"PICKED_UP","first":%[7]q,"last":%[7]q,"seconds":600},{"status":"DELIVERING","first":%[8]q,"last":%[8]q,"seconds":600},`+
				`{"status":"DELIVERED","first":%[5]q,"last":%[5]q,"seconds":0}]}`, i, i, i%500, at(0), at(40), at(10), at(20), at(30))}
	}
	extent := &Extent{Topic: "delivery-summaries", Spans: make([]Span, 1)}
	b.ReportAllocs()
	for b.Loop() {
		o := newObject(io.Discard, extent, ofRow)
		for range 10 {
			for _, r := range records {
				require.NoError(b, o.add(r, 0))
			}
		}
		require.NoError(b, o.close())
		require.Zero(b, o.unparsed)
	}
}
