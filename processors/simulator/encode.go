package simulator

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"time"

	"deliverystat/model"
)

var seoul = time.FixedZone("KST", 9*60*60)

// id is the delivery ID, as in D-20261130-000042.
func (d *delivery) id() string { return fmt.Sprintf("D-%s-%06d", d.date, d.number) }

func (s *step) event(d *delivery, seed uint64, l *model.Lifecycle) model.Event {
	e := model.Event{
		DeliveryID: d.id(),
		EventID:    eventID(seed, d.number, int(s.number)),
		Status:     s.reported(),
		OccurredAt: s.at,
		Sequence:   int64(s.number),
		Sequenced:  true,
	}
	switch aliases := l.Info(s.status).Aliases; {
	case s.unknown != 0:
		e.RawStatus = unknownStatuses[s.unknown-1]
	case s.alias && len(aliases) > 0:
		e.RawStatus = aliases[0]
	}
	d.addTo(&e, s.number)
	e.Dimensions[model.Region] = regions[s.region]
	e.Dimensions[model.Service] = services[s.service].name
	if s.service == orderSystem {
		e.Dimensions[model.OrderID] = "O-" + strconv.Itoa(d.number)
		e.Dimensions[model.StoreID] = "S-" + strconv.Itoa(int(d.store))
	}
	return e
}

// eventID derives a UUID from the delivery and the step.
func eventID(seed uint64, delivery, step int) string {
	var id [16]byte
	hi := mix(seed ^ mix(uint64(delivery)+1))
	binary.BigEndian.PutUint64(id[:8], hi)
	binary.BigEndian.PutUint64(id[8:], mix(hi^uint64(step)))
	id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80 // version 4, variant 1
	s := hex.EncodeToString(id[:])
	return s[:8] + "-" + s[8:12] + "-" + s[12:16] + "-" + s[16:20] + "-" + s[20:]
}

// mix is the finalizer of SplitMix64: a bijection that spreads small numbers.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// spelling is a way to write the same event.
type spelling uint8

const (
	usual   spelling = iota // snake_case, the time as its source has it
	another                 // camelCase, other order, the time in UTC
)

// Encode writes e as a native event in its usual spelling: times in Korean
// time with up to nanoseconds, empty fields left out.
func Encode(e *model.Event, l *model.Lifecycle) []byte {
	return appendEvent(nil, e, l, usual, false)
}

// appendEvent appends the native event e. With unix, a time is a number of
// milliseconds where that is exact.
func appendEvent(b []byte, e *model.Event, l *model.Lifecycle, how spelling, unix bool) []byte {
	status := cmp.Or(e.RawStatus, l.Name(e.Status))
	field := func(snake, camel, value string) {
		if value != "" {
			b = appendString(appendName(b, snake, camel, how), value)
		}
	}
	b = append(b, '{')
	if how == another {
		field("status", "status", status)
	}
	field("event_id", "eventId", e.EventID)
	field("delivery_id", "deliveryId", e.DeliveryID)
	if how != another {
		field("status", "status", status)
	}
	b = appendTime(appendName(b, "occurred_at", "occurredAt", how), e.OccurredAt, how, unix)
	if e.Sequenced {
		b = appendName(b, "sequence", "sequence", how)
		b = strconv.AppendInt(b, e.Sequence, 10)
	}
	field("order_id", "orderId", e.Dimensions[model.OrderID])
	field("region", "region", e.Dimensions[model.Region])
	field("service", "service", e.Dimensions[model.Service])
	field("store_id", "storeId", e.Dimensions[model.StoreID])
	for v := range e.Attributes.All() {
		member := "deliverystat_attr_" + v.Name // it has one spelling
		field(member, member, v.Text)
	}
	if e.PromisedBy != 0 {
		b = appendTime(appendName(b, "promised_by", "promisedBy", how), e.PromisedBy, how, unix)
	}
	if e.StartsAt != 0 {
		b = appendTime(appendName(b, "starts_at", "startsAt", how), e.StartsAt, how, unix)
	}
	return append(b, '}')
}

func appendTime(b []byte, nanos int64, how spelling, unix bool) []byte {
	at := time.Unix(0, nanos).In(seoul)
	switch {
	case how == another:
		at = at.UTC()
	case unix && nanos%millisecond == 0:
		return strconv.AppendInt(b, at.UnixMilli(), 10)
	}
	return append(at.AppendFormat(append(b, '"'), time.RFC3339Nano), '"')
}

func appendName(b []byte, snake, camel string, how spelling) []byte {
	if b[len(b)-1] != '{' {
		b = append(b, ',')
	}
	name := snake
	if how == another {
		name = camel
	}
	b = append(b, '"')
	b = append(b, name...)
	return append(b, '"', ':')
}

// appendString appends a JSON string. IDs and names have no control characters,
// so that only two characters need an escape.
func appendString(b []byte, s string) []byte {
	s = strings.ReplaceAll(strings.ReplaceAll(s, `\`, `\\`), `"`, `\"`)
	return append(append(append(b, '"'), s...), '"')
}
