package processors_test

import (
	"fmt"
	"testing"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/processors"
)

// BenchmarkReusedIDs measures a meal of six events, which each have all values, for several periods between the uses of an ID.
func BenchmarkReusedIDs(b *testing.B) {
	const mealsPerDay = 10
	for name, s := range map[string]*counting.Settings{"plain": reportSettings(), "protected": protectedSettings()} {
		for _, days := range []int{2, 7, 100_000} {
			b.Run(fmt.Sprint(name, "/days=", days), func(b *testing.B) {
				replay := processors.NewReplay(s)
				for n := 0; b.Loop(); n++ {
					opened := epochStart.Add(time.Duration(n) * 24 * time.Hour / mealsPerDay)
					for i, name := range []string{"CREATED", "ASSIGNED", "PICKUP_REQUESTED", "PICKED_UP", "DELIVERING", "DELIVERED"} {
						e := model.Event{
							DeliveryID: fmt.Sprint("D", n%(days*mealsPerDay)), Status: status(name), Hash: uint64(6*n + i + 1),
							OccurredAt: opened.Add(time.Duration(i) * 5 * time.Minute).UnixNano(), PromisedBy: opened.Add(time.Hour).UnixNano(),
							Attributes: attr.Of(attr.Value{Name: "courier", Text: fmt.Sprint(n)}, attr.Value{Name: "depot", Text: "north"}, attr.Value{Name: "van", Text: "7"}),
						}
						e.Dimensions[model.OrderID], e.Dimensions[model.Region] = fmt.Sprint("O", n), "seoul"
						replay.Apply(&input.Record{Timestamp: e.OccurredAt}, &input.Decoded{Event: e}, false)
					}
				}
			})
		}
	}
}
