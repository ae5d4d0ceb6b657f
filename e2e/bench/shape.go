package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/twmb/avro"

	"deliverystat/e2e/kafka"
	"deliverystat/model"
)

// shape is how events are written into a topic.
type shape struct {
	key     string
	value   func(e *model.Event, status string) []byte
	profile string // "" for native events
	isInput bool   // the topic is read as the input, although it has a profile

	promises, uuids bool // in every event
	days            int  // of event time; 0 for an hour
}

const (
	flatProfile = "name: flat\nevent: {delivery_id: delivery_id, status: status, occurred_at: occurred_at, sequence: sequence, " +
		"event_id: event_id, order_id: order_id, store_id: store_id, region: region, service: service}\n"
	companyProfile = "name: company\nevent: {delivery_id: shipment.id, status: shipment.state.code, occurred_at: shipment.state.changedAt, " +
		"sequence: meta.version, event_id: meta.id, order_id: order.number, store_id: order.merchant.id, region: shipment.route.zone, " +
		"service: shipment.product, promised_by: shipment.promisedBy}\n"
	// Every event has all three, and the customer is as unique as a tracking number.
	attributesProfile = companyProfile + "attributes: {courier: shipment.courier.id, reason: shipment.courier.tier, tracking_number: order.customer.id}\n"
	rowProfile        = "name: row\nevent: {delivery_id: id, status: state, occurred_at: changed_at, sequence: version, " +
		"order_id: order_no, store_id: merchant_id, region: zone, service: product}\n"
)

var (
	direct       = &shape{key: "direct", value: nativeValue}
	promised     = &shape{key: "promised", value: nativeValue, promises: true}
	flatShape    = &shape{key: "flat", value: nativeValue, profile: flatProfile}
	changeShape  = &shape{key: "debezium", value: changeValue, profile: rowProfile}
	companyShape = &shape{key: "company", value: companyValue, profile: companyProfile, promises: true, uuids: true}
	avroShape    = &shape{key: "avro", value: avroValue, profile: companyProfile, promises: true, uuids: true}

	attributesShape = &shape{key: "attributes", value: companyValue, profile: attributesProfile, promises: true, uuids: true}

	// ordinaryShape is companyShape over so many days that most closed deliveries are evicted.
	ordinaryShape = &shape{key: "ordinary", value: companyValue, profile: companyProfile, promises: true, uuids: true, days: 6}
	// keyedShape is ordinaryShape without the republishing, which the peers do not need either.
	keyedShape = &shape{key: "keyed", value: companyValue, profile: companyProfile, isInput: true, promises: true, uuids: true, days: 6}
)

func (s *shape) isSource() bool { return s.profile != "" && !s.isInput }

// record returns an event keyed by its delivery or, in a source, by its order.
func (s *shape) record(e *model.Event, status string) kafka.Record {
	key := []byte(e.DeliveryID)
	if s.isSource() {
		key = []byte("O-" + e.DeliveryID) // each delivery has its own order, but most events do not name it
	}
	return kafka.Record{Partition: kafka.JavaPartition(key, partitions), Key: key, Value: s.value(e, status)}
}

// timeOf returns the event time as all systems can compare it: in UTC, with milliseconds. The
// sequence is added to them, so that no two events of a delivery share a time.
func timeOf(e *model.Event) string { return instantOf(e).Format("2006-01-02T15:04:05.000Z") }

func instantOf(e *model.Event) time.Time {
	return time.UnixMilli(time.Unix(0, e.OccurredAt).UnixMilli() + e.Sequence).UTC()
}

// promiseOf returns the promised time of an event, or "" if it has none.
func promiseOf(e *model.Event) string {
	if e.PromisedBy == 0 {
		return ""
	}
	return time.Unix(0, e.PromisedBy).UTC().Format(time.RFC3339)
}

// nativeValue has about 200 bytes.
func nativeValue(e *model.Event, status string) []byte {
	value := fmt.Appendf(make([]byte, 0, 256), `{"event_id":%q,"delivery_id":%q,"status":%q,"occurred_at":%q,"sequence":%d`,
		e.EventID, e.DeliveryID, status, timeOf(e), e.Sequence)
	for a, text := range e.Dimensions {
		if text != "" {
			value = fmt.Appendf(value, `,%q:%q`, model.Dimension(a).String(), text)
		}
	}
	if e.PromisedBy != 0 {
		value = fmt.Appendf(value, `,"promised_by":%q`, promiseOf(e))
	}
	return append(value, '}')
}

// changeValue is an update of a row of deliveries, as Debezium's PostgreSQL connector writes it
// without schemas: about 700 bytes.
func changeValue(e *model.Event, status string) []byte {
	c, ms := companyEventOf(e, status), e.OccurredAt/1e6
	lsn := ms * 8 % (1 << 40)
	return fmt.Appendf(nil, `{"before":null,"after":{"id":%q,"state":%q,"changed_at":%q,"version":%d,"order_no":%q,"merchant_id":%q,`+
		`"zone":%q,"product":%q,"courier_id":%q,"address":%q,"meters":%d},`+
		`"source":{"version":"3.6.1.Final","connector":"postgresql","name":"shop","ts_ms":%d,"snapshot":"false","db":"shop",`+
		`"sequence":"[\"%d\",\"%d\"]","ts_us":%d,"ts_ns":%d,"schema":"public","table":"deliveries","txId":%d,"lsn":%d,"xmin":null},`+
		`"transaction":null,"op":"u","ts_ms":%d,"ts_us":%d,"ts_ns":%d}`,
		e.DeliveryID, status, timeOf(e), e.Sequence, c.Order.Number, c.Order.Merchant.ID,
		c.Shipment.Route.Zone, c.Shipment.Product, c.Shipment.Courier.ID, c.Shipment.Route.To.Address, c.Shipment.Route.Meters,
		ms, lsn-8, lsn, ms*1e3, ms*1e6, ms%1e8, lsn, ms+9, (ms+9)*1e3, (ms+9)*1e6)
}

// companyEvent is a nested event of about 1 KB as JSON, of which ten fields are counted.
type companyEvent struct {
	Meta     meta     `json:"meta"     avro:"meta"`
	Order    order    `json:"order"    avro:"order"`
	Shipment shipment `json:"shipment" avro:"shipment"`
}

type meta struct {
	ID       string `json:"id"       avro:"id"`
	Type     string `json:"type"     avro:"type"`
	Version  int64  `json:"version"  avro:"version"`
	Producer string `json:"producer" avro:"producer"`
	Trace    string `json:"trace"    avro:"trace"`
}

type order struct {
	Number   string `json:"number"   avro:"number"`
	Currency string `json:"currency" avro:"currency"`
	Total    int64  `json:"total"    avro:"total"`
	Payment  string `json:"payment"  avro:"payment"`
	Merchant party  `json:"merchant" avro:"merchant"`
	Customer party  `json:"customer" avro:"customer"`
	Items    []item `json:"items"    avro:"items"`
}

type party struct {
	ID     string  `json:"id"     avro:"id"`
	Tier   string  `json:"tier"   avro:"tier"`
	Rating float64 `json:"rating" avro:"rating"`
}

type item struct {
	SKU      string `json:"sku"      avro:"sku"`
	Name     string `json:"name"     avro:"name"`
	Quantity int64  `json:"quantity" avro:"quantity"`
	Price    int64  `json:"price"    avro:"price"`
}

type shipment struct {
	ID         string `json:"id"      avro:"id"`
	Product    string `json:"product" avro:"product"`
	PromisedBy string `json:"promisedBy" avro:"promisedBy"`
	State      state  `json:"state"   avro:"state"`
	Route      route  `json:"route"   avro:"route"`
	Courier    party  `json:"courier" avro:"courier"`
}

type state struct {
	Code      string  `json:"code"      avro:"code"`
	ChangedAt string  `json:"changedAt" avro:"changedAt"`
	Reason    *string `json:"reason"    avro:"reason"`
}

type route struct {
	Zone   string `json:"zone"   avro:"zone"`
	From   place  `json:"from"   avro:"from"`
	To     place  `json:"to"     avro:"to"`
	Meters int64  `json:"meters" avro:"meters"`
}

type place struct {
	Lat     float64 `json:"lat"     avro:"lat"`
	Lng     float64 `json:"lng"     avro:"lng"`
	Address string  `json:"address" avro:"address"`
}

// companyEventOf derives what is not counted from the IDs, so that it compresses like real data
// and a duplicate has the same bytes.
func companyEventOf(e *model.Event, status string) *companyEvent {
	seed, trace := xxhash.Sum64String(e.DeliveryID), xxhash.Sum64String(e.EventID)
	draw := func(n int64) int64 {
		seed = seed*6364136223846793005 + 1442695040888963407
		return int64(seed>>33) % n
	}
	someone := func(id string) party {
		return party{id, []string{"basic", "plus", "premium"}[draw(3)], float64(30+draw(21)) / 10}
	}
	somewhere := func() place {
		return place{float64(37e6+draw(1e6)) / 1e6, float64(127e6+draw(1e6)) / 1e6, fmt.Sprintf("%d Market Street %d, floor %d", draw(400), draw(90), draw(30))}
	}
	dish := func() item {
		return item{fmt.Sprintf("SKU-%06d", draw(1e6)), []string{"김치찌개", "Fried chicken, large", `12" pizza`, "비빔밥"}[draw(4)], 1 + draw(3), 500 * draw(60)}
	}
	return &companyEvent{
		Meta: meta{e.EventID, "shipment.state.changed", e.Sequence, "dispatch-service", fmt.Sprintf("%016x%016x", trace, trace*seed)},
		Order: order{
			e.Dimensions[model.OrderID], "KRW", 500 * draw(200), "card",
			someone(e.Dimensions[model.StoreID]), someone(fmt.Sprintf("U-%08d", draw(1e8))),
			[]item{dish(), dish(), dish()},
		},
		Shipment: shipment{
			e.DeliveryID, e.Dimensions[model.Service], promiseOf(e),
			state{Code: status, ChangedAt: timeOf(e)},
			route{e.Dimensions[model.Region], somewhere(), somewhere(), draw(9000)},
			someone(fmt.Sprintf("C-%05d", draw(1e5))),
		},
	}
}

func companyValue(e *model.Event, status string) []byte {
	return must(json.Marshal(companyEventOf(e, status)))
}

var companySchema = sync.OnceValue(func() *avro.Schema { return must(avro.SchemaFor[companyEvent]()) })

// avroValue is the company event in Confluent's wire format, with schema ID 1.
func avroValue(e *model.Event, status string) []byte {
	return must(companySchema().AppendEncode([]byte{0, 0, 0, 0, 1}, companyEventOf(e, status)))
}

// serveSchema stands in for a registry, which a replica asks once.
func serveSchema(w http.ResponseWriter, r *http.Request) {
	var response any = map[string]string{"schema": companySchema().String()}
	if strings.HasSuffix(r.URL.Path, "/types") {
		response = []string{"AVRO"}
	}
	_ = json.NewEncoder(w).Encode(response) // the replica reports a failure
}

// must is for errors that only a change of the types above can cause.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
