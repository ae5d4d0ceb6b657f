package proposal_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/setup/proposal"
	"deliverystat/operations/setup/trial"
)

// layout describes how a shop publishes five steps: three live ones, the delivery, and a cancellation.
type layout struct {
	// records has "TOPIC VALUE" for each step, or several such lines. The last entry also serves the later steps.
	// The placeholders are #D (delivery), #O (order of up to two deliveries), #E (event), #V (vehicle), #S (status),
	// #P (previous status, as JSON), #T (time), #L (the time without a zone), and #C (time of the creation).
	records    []string
	statuses   string   // of the steps; the default has built-in ones
	key        string   // may have placeholders
	strays     []string // further values in the first topic
	deliveries int      // the default is 120
	assumes    string   // a decision that the proposal must have
	asks       string   // part of a question that it must have
}

// publish returns the records, with some duplicates, and the last step of each delivery.
func (l *layout) publish() (records []samples.Record, last []int) {
	random := rand.New(rand.NewPCG(1, 2))
	statuses := strings.Fields(cmp.Or(l.statuses, "CREATED ASSIGNED PICKED_UP DELIVERED CANCELLED"))
	end := time.Date(2026, 12, 9, 18, 0, 0, 0, time.UTC)
	last = make([]int, cmp.Or(l.deliveries, 120))
	for d := range last {
		created := end.Add(-time.Duration(1+random.IntN(4*3600)) * time.Second)
		steps, at, previous := []int{0, 1, 2, 3}, created, "null"
		if random.IntN(10) == 0 {
			steps = append(steps[:1+random.IntN(2)], 4)
		}
		for _, step := range steps {
			if at.After(end) {
				break
			}
			fill := strings.NewReplacer("#D", fmt.Sprint(1000+d), "#O", fmt.Sprint(500000+d*3/4), "#E", fmt.Sprint(random.Uint32()),
				"#V", fmt.Sprint(d%70), "#S", statuses[step], "#P", previous, "#T", at.Format(time.RFC3339),
				"#L", at.Format("2006-01-02T15:04:05"), "#C", created.Format(time.RFC3339))
			for line := range strings.SplitSeq(fill.Replace(l.records[min(step, len(l.records)-1)]), "\n") {
				topic, value, _ := strings.Cut(line, " ")
				record := samples.Record{Topic: topic, Key: []byte(fill.Replace(l.key)), Value: []byte(value), Time: at.UnixNano()}
				records = append(records, record)
				if random.IntN(25) == 0 {
					records = append(records, record)
				}
			}
			last[d], previous = step, `"`+statuses[step]+`"`
			at = at.Add(time.Duration(300+random.IntN(1200)) * time.Second)
		}
	}
	for _, value := range l.strays {
		records = append(records, samples.Record{Topic: records[0].Topic, Value: []byte(value), Time: end.UnixNano()})
	}
	slices.SortStableFunc(records, func(a, b samples.Record) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Time, b.Time))
	})
	return records, last
}

func proposeForTopics(t *testing.T, records []samples.Record, given *proposal.Given) *proposal.Proposal {
	t.Helper()
	source := &proposal.Source{Name: "topics", Repeatable: true, Read: func(add proposal.AddFunc) error {
		for i := range records {
			add(&records[i], records[i].Time)
		}
		return nil
	}}
	for _, r := range records {
		source.Topics = slices.Compact(append(source.Topics, r.Topic))
	}
	p, err := proposal.Propose(source, given)
	require.NoError(t, err)
	return p
}

// requireLastSteps fails unless the profile gives the counts of the last steps, under whichever names.
func requireLastSteps(t *testing.T, p *proposal.Proposal, records []samples.Record, last []int) {
	t.Helper()
	decoder, err := p.Profile.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	decoder = decoder.AnyKey()
	counted, ids := trial.New(trial.SettingsOf(p.Profile)), map[string]bool{}
	for _, r := range records {
		var out input.Decoded
		decoder.Decode(new(r.AsWritten()), &out)
		if out.Outcome == input.IsEvent {
			counted.Add(&out.Event)
			ids[out.Event.DeliveryID] = true
		}
	}
	want, got := map[int]int{}, map[model.Status]int{}
	for _, step := range last {
		want[step]++
	}
	for id := range ids {
		got[counted.Status(id)]++
	}
	require.Equal(t, slices.Sorted(maps.Values(want)), slices.Sorted(maps.Values(got)), p.YAML)
	require.Equal(t, want[3]+want[4], counted.Closed(), p.YAML)
}

// requireRightAtOnce also proposes again with the first proposal, as First day does.
func requireRightAtOnce(t *testing.T, layouts map[string]layout) {
	for name, l := range layouts {
		t.Run(name, func(t *testing.T) {
			records, last := l.publish()

			p := proposeForTopics(t, records, nil)

			require.False(t, p.InDoubt, p.YAML)
			requireLastSteps(t, p, records, last)
			require.Contains(t, p.YAML, fmt.Sprintf(" and %d rejected records", len(l.strays)))
			require.Contains(t, strings.Join(p.Questions, "\n"), l.asks, p.YAML)
			if l.assumes != "" {
				require.Contains(t, p.Assumed, l.assumes)
			}
			given, err := proposal.ParseGiven([]byte(p.YAML))
			require.NoError(t, err)
			require.Equal(t, p.Profile.Describe(), proposeForTopics(t, records, given).Profile.Describe())
		})
	}
}

func TestALifecycleInSeveralTopics(t *testing.T) {
	requireRightAtOnce(t, map[string]layout{
		"status beside newStatus": {assumes: "status: [newStatus, status]", records: []string{
			`delivery-created {"deliveryId":"d#D","orderId":"o#D","status":"#S","createdAt":"#T"}`,
			`delivery-status-changed {"deliveryId":"d#D","fromStatus":#P,"newStatus":"#S","changedAt":"#T"}`,
		}},
		"pizzas": {statuses: "accepted baking boxed completed cancelled", records: append(
			slices.Repeat([]string{`pizza_orders {"store_id":#V,"store_order_id":#D,"status":"#S","date":20796}`}, 3),
			`pizza_orders_#S {"store_id":#V,"store_order_id":#D,"status":"#S","date":20796}`,
		)},
		"only the name": {assumes: "status: $topic", records: []string{`order.#S {"orderId":#D,"at":"#T"}`}},
		"one topic is named after deliveries": {
			statuses: "order-placed rider-assigned order-picked-up delivery-completed order-cancelled",
			records:  []string{`#S {"orderId":#D,"status":"OK","at":"#T"}`},
		},
		"a field in some topics": {assumes: "status: [state, $topic]", records: []string{
			`orders-new {"orderId":#D,"at":"#T"}`, `progress {"orderId":#D,"state":"#S","at":"#T"}`,
		}},
		"an unknown name beside the topic": {statuses: "neu gepackt unterwegs zugestellt storniert", records: []string{
			`created {"orderId":#D,"at":"#T"}`, `progress {"orderId":#D,"schritt":"#S","at":"#T"}`,
		}},
		"the status of something else": {records: []string{`#S {"orderId":#D,"at":"#T","shipping":"pickup","state":"S#V"}`}},
		"a time for each step": {assumes: "occurred_at: [updatedAt, assignedAt, createdAt]", records: []string{
			`created {"id":"o#D","createdAt":"#T"}`, `assigned {"id":"e#E","orderId":"o#D","createdAt":"#C","assignedAt":"#T"}`,
			`#S {"id":"e#E","orderId":"o#D","createdAt":"#C","updatedAt":"#T"}`,
		}},
		"pings": {asks: "No record of topic rider-location is counted", records: []string{
			`created {"orderId":#D,"at":"#T"}`,
			`progress {"orderId":#D,"state":"#S","at":"#T"}` + "\n" + `rider-location {"orderId":#D,"lat":1.5,"at":"#T"}`,
		}},
		"each step in two topics": {records: []string{
			`all {"orderId":#D,"status":"#S","at":"#T"}` + "\n" + `order-#S {"orderId":#D,"status":"#S","at":"#T"}`,
		}},
		"a delivery ID in the later topics": {assumes: "delivery_id: orderId", records: []string{
			`created {"orderId":#D,"at":"#T"}`, `#S {"deliveryId":"d#D","orderId":#D,"at":"#T"}`,
		}},
	})
}

func TestLargeTopicsWithDifferentFields(t *testing.T) {
	testtier.Slow(t)
	requireRightAtOnce(t, map[string]layout{"the first topic fills the sample": {deliveries: 11_000, records: []string{
		`created {"id":"o#D","status":"#S","createdAt":"#T"}`, `progress {"orderId":"o#D","newStatus":"#S","changedAt":"#T"}`,
	}}, "the first topic has no status": {deliveries: 11_000, records: []string{`#S {"orderId":"o#D","at":"#T"}`}}})
}

func TestAQuestionThatChangesNoCountDoesNotStop(t *testing.T) {
	const tracked = `t {"orderId":#D,"trackingNumber":"TR#D","status":"#S","at":"#T"}`
	untracked := func(value string) string { return strings.Replace(tracked, `"TR#D"`, value, 1) }
	requireRightAtOnce(t, map[string]layout{
		"two IDs":          {asks: "by trackingCode instead of shipmentId", records: []string{`t {"shipmentId":#D,"trackingCode":"TR#D","status":"#S","at":"#T"}`}},
		"from and to":      {assumes: "status: toStatus", records: []string{`t {"shipmentId":#D,"fromStatus":#P,"toStatus":"#S","at":"#T"}`}},
		"misleading names": {records: []string{`t {"shipmentId":#D,"status":#P,"target":"#S","at":"#T"}`}},
		"an empty tracking number": {
			assumes: "delivery_id: orderId", asks: "by trackingNumber instead of orderId", records: []string{untracked(`""`), untracked(`""`), tracked},
		},
		"a placeholder":          {assumes: "delivery_id: orderId", records: []string{untracked(`"N/A"`), tracked}},
		"a null tracking number": {assumes: "delivery_id: orderId", records: []string{untracked("null"), tracked}},
		"several parcels":        {records: []string{`t {"orderId":#O,"trackingNumber":"TR#D","status":"#S","at":"#T"}`}},
		"the key":                {key: "k#D", asks: "Is the record key", records: []string{`t {"status":"#S","at":"#T"}`}},
		"an unknown name":        {asks: "not named like the ID of a delivery", records: []string{`t {"sendung":"S#D","status":"#S","at":"#T"}`}},
	})
}

func TestTheProposalStopsIfTheCountsAreInDoubt(t *testing.T) {
	for name, l := range map[string]layout{
		"only an event ID":    {records: []string{`t {"id":"e#E","status":"#S","at":"#T"}`}},
		"only a vehicle":      {records: []string{`t {"van":"V#V","status":"#S","at":"#T"}`}},
		"only a vehicle's ID": {records: []string{`t {"vanId":"V#V","status":"#S","at":"#T"}`}},
		"only an address":     {records: []string{`t {"to":"#D High Street","status":"#S","at":"#T"}`}},
		"the key of an order": {key: "k#O", records: []string{`t {"status":"#S","at":"#T"}`}},
		"IDs of two sizes":    {records: []string{`t {"shipmentId":#O,"parcelId":#D,"status":"#S","at":"#T"}`}},
		"a single step":       {asks: "name them all", records: []string{`t {"orderId":#E,"status":"accepted","at":"#T"}`}},
		"late parcels": {asks: "set delivery_id: trackingNumber", records: append(
			slices.Repeat([]string{`t {"orderId":#O,"status":"#S","at":"#T"}`}, 2),
			`t {"orderId":#O,"trackingNumber":"T#D","status":"#S","at":"#T"}`, `t {"orderId":#O,"trackingNumber":"T#D","status":"#S","at":"#T"}`,
			`t {"orderId":#O,"status":"#S","at":"#T"}`,
		)},
		"no common ID": {asks: "The records of topic created have no deliveryId", records: []string{
			`created {"orderId":"o#D","at":"#T"}`, `#S {"deliveryId":"d#D","at":"#T"}`,
		}},
	} {
		t.Run(name, func(t *testing.T) {
			records, _ := l.publish()

			p := proposeForTopics(t, records, nil)

			require.True(t, p.InDoubt, p.YAML)
			require.Contains(t, strings.Join(p.Questions, "\n"), l.asks)
		})
	}
}

func TestAFewMisfitsStayRejected(t *testing.T) {
	native := []string{`t {"delivery_id":"d#D","status":"#S","occurred_at":"#T"}`}
	own := []string{`t {"type":"changed","parcelId":"d#D","state":"#S","at":"#T"}`}
	requireRightAtOnce(t, map[string]layout{
		"native without a time": {records: native, assumes: "format: built-in", strays: []string{`{"delivery_id":"x","status":"CREATED"}`}},
		"native with a test":    {records: native, assumes: "format: built-in", strays: []string{`{"test":"hello"}`}},
		"no time":               {records: own, assumes: "occurred_at: at", strays: []string{`{"parcelId":"x","state":"CREATED"}`}},
		"tests":                 {records: own, strays: []string{`{"test":"hello"}`, `{"type":"test"}`, `{"state":"CREATED"}`}},
		"wrong values": {records: own, strays: []string{
			`{"parcelId":true,"state":"CREATED","at":"2026-12-09T18:00:00Z"}`, `{"parcelId":"x","state":"CREATED","at":"2026-12-09 18:00:00"}`,
		}},
		"another format": {records: own, assumes: "status: state", strays: []string{`{"id":"d1001","status":"CREATED","created_at":"2026-12-09T18:00:00Z"}`}},
		"a status that never has a time": {
			records: append(slices.Repeat(own, 4), `t {"type":"changed","parcelId":"d#D","state":"#S"}`),
			assumes: "occurred_at: [at, $record]", asks: "Is the record timestamp their event time?",
		},
	})
}

func TestOnlyNativeEventsLeaveARareStatusUnknown(t *testing.T) {
	for id, native := range map[string]bool{"delivery_id": true, "parcel_no": false} {
		event := `{"` + id + `":"d#D","status":"#S","occurred_at":"#T"}`
		rare := strings.NewReplacer("#S", "AT_CUSTOMS", "#T", "2026-12-09T18:00:00Z").Replace(event)
		records, _ := (&layout{records: []string{"t " + event}, strays: []string{rare}}).publish()

		p := proposeForTopics(t, records, nil)

		require.Equal(t, native, p.Native, p.YAML)
		require.Contains(t, p.YAML, map[bool]string{true: `profile propose): "AT_CUSTOMS": 1`, false: "{name: AT_CUSTOMS}"}[native])
	}
}

func TestAStatusThatMostDeliveriesLeaveIsNoEnd(t *testing.T) {
	l := layout{
		statuses: "created approved shipped delivered cancelled", records: []string{`t {"order_id":#D,"status":"#S","at":"#T"}`},
		strays: []string{
			`{"order_id":1,"status":"delivered","at":"2026-12-09T17:00:00Z"}`, `{"order_id":1,"status":"shipped","at":"2026-12-09T17:01:00Z"}`,
		},
	}
	records, _ := l.publish()

	p := proposeForTopics(t, records, nil)

	require.Contains(t, p.Assumed, "terminal statuses: DELIVERED (successful), CANCELLED")
	require.Len(t, p.Questions, 1)
	require.Contains(t, p.Questions[0], "In 1 delivery, a live event closely follows the outcome")
}

// The field names are those of public projects on GitHub. The events are generated.
func TestLayoutsOfPublicProjects(t *testing.T) {
	testtier.Slow(t)
	const food = ` {"eventId":"e#E","eventType":"DELIVERY_#S","timestamp":"#L","source":"delivery-service","deliveryId":#D,` +
		`"orderId":7#D,"customerId":#O,"agentId":#V,"status":"#S","previousStatus":#P,"deliveryAddress":"#D High Street"}`
	requireRightAtOnce(t, map[string]layout{
		"FoodExpress": {statuses: "ASSIGNED PICKED_UP IN_TRANSIT DELIVERED CANCELLED", records: []string{"delivery-#S" + food + "\ndelivery-events" + food}},
		"tracking-service": {records: []string{
			`t {"eventId":"e#E","timestamp":"#L","shipmentId":"s#D","shipmentNumber":"N#D","status":"#S","estimatedDeliveryTime":"2026-12-10T12:00:00"}`,
		}},
		"Driver-Onboarding-Svc":      {statuses: "1 2 3 4 5", records: []string{`t {"orderId":"o#D","statusCd":#S,"carrier":"post"}`}},
		"kafka.tracking.application": {statuses: "PREPARING PACKED DISPATCHED COMPLETED CANCELLED", records: []string{`t {"orderId":"o#D","status":"#S"}`}},
		"Easyship in Pipedream": {records: []string{
			`t {"event_type":"shipment.tracking.status.changed","resource_type":"shipment","resource_id":"ES#D","data":{"easyship_shipment_id":"ES#D",` +
				`"platform_order_number":"n#O","origin":"US","company_order_number":"n#O","status":"#S","tracking_number":"9#D"}}`,
		}},
		"parcel-tracker":              {records: []string{`t {"id":"p#D","status":"#S","description":"The parcel is #S"}`}},
		"parcel-locker-microservices": {records: []string{`t {"deliveryId":#D,"courierId":#V,"parcelId":3#D,"status":"#S"}`}},
		"bytesmind logistics": {records: []string{
			`t {"eventId":"e#E","occurredAt":"#T","agencyId":"a#V","parcelId":"p#D","trackingNumber":"T#D","oldStatus":#P,"newStatus":"#S","locationId":"l#V"}`,
		}},
		"Kafka_local_cluster": {records: []string{`t {"order_id":#O,"status":"#S","tracking_id":5#D,"timestamp":"#T"}`}},
		"tarea2SD": {statuses: "recibido preparando entregando finalizado cancelado", records: []string{
			`Pedidos_Ingresados {"id":#D,"estado":"#S"}`, `Pedidos_En_Proceso {"id":#D,"estado":"#S"}`,
		}},
	})
}

func TestOneInvalidEventInASmallFileKeepsTheBuiltInProfile(t *testing.T) {
	text := propose(t, append(slices.Repeat([]string{
		`{"delivery_id":"a","status":"CREATED","occurred_at":"2026-12-09T18:00:00Z"}`,
	}, 12), `{"delivery_id":"b"}`))

	require.Contains(t, text, "extends: built-in")
}
