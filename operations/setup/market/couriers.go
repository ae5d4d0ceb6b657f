package market

import (
	"fmt"

	"github.com/cespare/xxhash/v2"

	"deliverystat/model"
	"deliverystat/model/attr"
)

// fleet is the number of couriers of one service in one region. In the largest region, each has about four deliveries.
const fleet = 16

// attributesAt returns the courier and the reason that the event of a step carries. Both follow from the order's ID.
func (o *order) attributesAt(i int) model.Attributes {
	s, draw := &o.steps[i], xxhash.Sum64String(o.id)
	var values []attr.Value
	if s.courier > 0 {
		team := xxhash.Sum64String(o.dimensions[model.Region]+o.dimensions[model.Service]) % 1000
		values = append(values, attr.Value{Name: "courier", Text: fmt.Sprintf("C-%03d%02d", team, (draw+s.courier)%fleet)})
	}
	if n := uint64(len(s.reasons)); n > 0 {
		values = append(values, attr.Value{Name: "reason", Text: s.reasons[draw/fleet%n]})
	}
	return attr.Of(values...)
}

// withClear returns the JSON of a step's event, which clears the courier if that courier has dropped the order.
func (o *order) withClear(i int, event []byte) []byte {
	if i == 0 || o.steps[i].courier > 0 || o.steps[i-1].courier == 0 {
		return event
	}
	return append(event[:len(event)-len("}")], `,"deliverystat_clear":"courier"}`...)
}

// courierAfter returns which of an order's couriers has the order after these stays, counting from 1, or 0 for none.
func courierAfter(route []stay) (n uint64) {
	if route[len(route)-1].status == "CREATED" {
		return 0
	}
	for _, s := range route {
		if s.status == "ASSIGNED" {
			n++
		}
	}
	return n
}

// reasonsFor returns the reasons that an event can report. Most statuses have one only if the delivery is held up there.
func reasonsFor(status string, delayed bool) []string {
	switch {
	case status == "CANCELLED":
		return []string{"customer cancelled", "sold out"}
	case status == "FAILED" || status == "RETURNING":
		return []string{"nobody at home", "wrong address"}
	case !delayed:
		return nil
	case status == "CREATED":
		return []string{"no courier nearby"}
	case status == "PICKUP_REQUESTED":
		return []string{"food not ready", "queue at the store"}
	}
	return []string{"heavy traffic", "road closed", "flat tyre"}
}
