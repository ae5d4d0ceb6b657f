package reread

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/kafka"
)

// BenchmarkRun compares 4,000 deliveries of a source with a right table, under a protection.
func BenchmarkRun(b *testing.B) {
	const deliveries = 4000
	for _, uses := range []int{1, 8} {
		w := &world{Rand: rand.New(rand.NewPCG(1, 1)), t: b, rt: &caseT{TB: b}, ids: map[string]bool{}}
		w.configure(choices{
			id: "parcel", region: "to", zone: "UTC", order: counting.ByEventTime, attributes: "attributes: {courier: rider}", marks: "protect: {DELIVERED: 6h}",
		})
		for n := range deliveries {
			id := fmt.Sprint("P", n%(deliveries/uses))
			for step, state := range []string{"CREATED", "PICKED_UP", "AT_HUB", "AT_HUB", "DELIVERED"} {
				at := time.Date(2025, 11, 1, step, 0, n*24*24*3600/deliveries, 0, time.UTC)
				value := fmt.Appendf(nil, `{"parcel":%q,"state":%q,"at":%q,"to":"city %d","rider":"courier %d"}`, id, state, at.Format(time.DateTime), n%7, n%90)
				w.pending = append(w.pending, sourceRecord{Record: kafka.Record{Key: []byte(id), Value: value, Timestamp: at}})
			}
		}
		w.arrive(len(w.pending))
		b.Run(fmt.Sprint("uses=", uses), func(b *testing.B) {
			for b.Loop() {
				require.Empty(b, w.begin().batch.Pending)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(w.arrived)), "ns/event")
		})
	}
}
