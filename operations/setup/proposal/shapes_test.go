package proposal_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// step is one event of a simulated delivery. Its status is an index: the live ones, then two ends.
type step struct {
	delivery, status int
	at               time.Time
}

const liveSteps = 4

// statusNames are the ways in which producers name the same steps.
var statusNames = [][]string{
	{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERING", "DELIVERED", "CANCELLED"},
	{"pending", "driver_assigned", "collected", "on_the_way", "completed", "voided"},
	{"접수", "집화완료", "간선하차", "배송출발", "배송완료", "배송취소"},
	{"결제완료", "상품준비중", "상차", "배송중", "배송완료", "주문취소"},
	{"io.shop.ParcelBookedEvent", "io.shop.ParcelAcceptedEvent", "io.shop.ParcelPickedUpEvent", "io.shop.ParcelShippedEvent", "io.shop.ParcelDeliveredEvent", "io.shop.ParcelCanceledEvent"},
	{"10", "20", "30", "40", "90", "99"},
	{"unfulfilled", "booking_closed", "undeliverable", "partially_delivered", "collected_at_counter", "pickup_withdrawn"},
	{"amber", "birch", "cedar", "dune", "ember", "flint"},
	{"payment_complete", "first_driver_declined", "lost_signal", "return_to_route", "shipped_to_door", "request_dropped"},
}

// simulate returns the steps of deliveries in the order of their times. Some are still under way.
func simulate(r *rand.Rand, deliveries int) (all []step) {
	for d := range deliveries {
		at := time.Date(2026, 3, 14, 9, 0, 0, 0, time.UTC).Add(time.Duration(r.IntN(7200)) * time.Second)
		path := []int{0, 1, 2, 3, 4}
		switch d % 4 {
		case 0:
			path = path[:1+r.IntN(liveSteps)]
		case 1:
			path = append(path[:1+r.IntN(2)], 5)
		}
		for _, status := range path {
			all = append(all, step{d, status, at})
			at = at.Add(time.Duration(60+r.IntN(600)) * time.Second)
		}
	}
	slices.SortStableFunc(all, func(a, b step) int { return a.at.Compare(b.at) })
	return all
}

// shape is one way to write steps as records.
type shape struct {
	Names                                []string
	Envelope, ID, Status, History, Noise string
	UnixTimes                            bool
}

type object = map[string]any

func anyShape(r *rand.Rand) shape {
	one := func(of ...string) string { return of[r.IntN(len(of))] }
	s := shape{
		Names:     statusNames[r.IntN(len(statusNames))],
		Envelope:  one("none", "nested", "sns", "cloudevent", "debezium", "maxwell", "connect", "beside payload"),
		ID:        one("field", "field", "key", "key field", "header", "with carrier"),
		Status:    one("field", "field", "field", "header", "cloudevent type", "with success"),
		History:   "none",
		Noise:     one("none", "no status", "ping status", "ping kind", "other table"),
		UnixTimes: r.IntN(2) == 0,
	}
	if s.Status == "cloudevent type" {
		s.Envelope = "cloudevent"
	}
	if s.Status == "field" {
		s.History = one("none", "none", "oldest first", "newest first", "shuffled")
	}
	if s.Noise == "other table" && s.Envelope != "debezium" && s.Envelope != "maxwell" || s.Noise == "ping status" && s.History != "none" {
		s.Noise = "no status"
	}
	return s
}

func text(v any) []byte {
	b, _ := json.Marshal(v) // of maps, strings and numbers
	return b
}

// render returns the records of steps, and the delivery ID that each delivery should get.
func (s shape) render(r *rand.Rand, steps []step) (records []samples.Record, ids map[int]string) {
	ids = map[int]string{}
	history := map[int][]object{}
	for _, e := range steps {
		entry := object{"status": s.Names[e.status], "changed_at": s.time(e.at)}
		history[e.delivery] = append(history[e.delivery], entry)
		event := object{"status": entry["status"], "changed_at": entry["changed_at"]}
		if s.History != "none" {
			list := slices.Clone(history[e.delivery])
			if s.History == "newest first" {
				slices.Reverse(list)
			} else if s.History == "shuffled" {
				r.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
			}
			event = object{"checkpoints": list}
		}
		if s.Status == "with success" && e.status >= liveSteps {
			event["status"], event["success"] = s.Names[liveSteps], e.status == liveSteps
		}
		if s.Noise == "ping kind" {
			event["kind"] = "status_changed"
		}
		var record samples.Record
		record, ids[e.delivery] = s.record(e.delivery, event, "deliveries")
		records = append(records, record)

		noise, table := object{"changed_at": s.time(e.at.Add(20 * time.Second)), "lat": r.Float64()}, "deliveries"
		switch {
		case s.Noise == "none" || r.IntN(2) == 0:
			continue
		case s.Noise == "ping status":
			noise["status"] = "location_updated"
		case s.Noise == "ping kind":
			noise["kind"], noise["status"] = "eta_updated", s.Names[0]
		case s.Noise == "other table":
			noise["status"], table = []string{"PAID", "FAILED"}[r.IntN(2)], "payments"
		}
		record, _ = s.record(e.delivery, noise, table)
		records = append(records, record)
	}
	return records, ids
}

func (s shape) time(at time.Time) any {
	if s.UnixTimes {
		return at.UnixMilli()
	}
	return at.Format(time.RFC3339)
}

func (s shape) record(delivery int, event object, table string) (record samples.Record, id string) {
	id = fmt.Sprint("T", 5000+delivery)
	switch s.ID {
	case "field":
		event["shipment_id"], record.Key = id, fmt.Append(nil, "O", delivery/3)
	case "key":
		record.Key = []byte(id)
	case "key field":
		record.Key = text(object{"parcel_no": id})
	case "header":
		record.Headers = append(record.Headers, input.Header{Key: "x-delivery-id", Value: []byte(id)})
	case "with carrier":
		event["carrier"], event["tracking_number"] = []string{"east", "west"}[delivery%2], fmt.Sprint(700+delivery/2)
		id = fmt.Sprint(event["carrier"], ":", event["tracking_number"])
	}
	kind := "shop.changed"
	if status, ok := event["status"].(string); ok && s.Status == "header" {
		record.Headers = append(record.Headers, input.Header{Key: "__TypeId__", Value: []byte(status)})
		delete(event, "status")
	} else if s.Status == "cloudevent type" {
		if kind = "courier.position"; ok {
			kind = status
		}
		delete(event, "status")
	}
	record.Value = text(map[string]object{
		"none":           event,
		"nested":         {"version": 1, "body": event},
		"sns":            {"Type": "Notification", "Message": string(text(event))},
		"cloudevent":     {"specversion": "1.0", "id": fmt.Sprint(event), "source": "/shop", "type": kind, "data": event},
		"debezium":       {"op": "u", "after": event, "source": object{"table": table}},
		"maxwell":        {"database": "shop", "table": table, "type": "update", "data": event},
		"connect":        {"schema": nil, "payload": event},
		"beside payload": {"payload": `{"weight":4}`, "headers": event},
	}[s.Envelope])
	return record, id
}

// mistakes returns a pattern of the question that would excuse it for each delivery that a profile
// gets wrong. The reference model counts, and the counts that the profile prints must agree with it.
func (s shape) mistakes(t *testing.T, profile string, steps []step, records []samples.Record, ids map[int]string) (questions []string) {
	t.Helper()
	p, err := input.ParseProfile([]byte(profile))
	require.NoError(t, err, profile)
	d, err := p.NewSourceDecoder(input.FormatAuto, p.Lifecycle())
	require.NoError(t, err)
	rules := referencemodel.DefaultRules()
	rules.Lifecycle = p.Lifecycle()
	reference := referencemodel.New(rules)
	for i := range records {
		var out input.Decoded
		record := records[i].AsWritten()
		d.AnyKey().DecodeAll(&record, &out, func(input.Element) {
			require.NotEqual(t, input.IsRejected, out.Outcome, "%s: %s\n%s", record.Value, out.Detail, profile)
			if out.Outcome == input.IsEvent {
				reference.Apply(referencemodel.Entry{Timestamp: record.Timestamp, Event: new(out.Event)})
			}
		})
	}
	last := map[int]step{}
	for _, e := range steps {
		last[e.delivery] = e
	}
	rows := reference.Rows()
	require.Len(t, rows, len(last), profile)
	counted, counts := map[model.Status]int{}, map[string]int{}
	for delivery := range len(last) {
		want, got := last[delivery], rows[ids[delivery]]
		require.NotEmpty(t, got.ID, "%s\n%s", ids[delivery], profile)
		counts[p.Lifecycle().Name(got.Status)]++
		if want.at.UnixNano() != got.OccurredAt {
			questions = append(questions, `\? No field clearly holds status`)
			continue
		}
		if _, seen := counted[got.Status]; !seen {
			counted[got.Status] = want.status
		}
		switch ends := want.status >= liveSteps; {
		case got.Closed == ends && counted[got.Status] == want.status:
		case s.Status == "with success" && ends:
			questions = append(questions, `\? .*success`)
		default:
			questions = append(questions, `\? Does `+regexp.QuoteMeta(s.Names[want.status])+` end`)
		}
	}
	printed := map[string]int{}
	for _, count := range regexp.MustCompile(`(\w+) (\d+)`).FindAllStringSubmatch(regexp.MustCompile(`#   live: .*`).FindString(profile), -1) {
		printed[count[1]], err = strconv.Atoi(count[2])
		require.NoError(t, err)
	}
	require.Equal(t, counts, printed, profile)
	return questions
}

// An unedited proposal gives each delivery its true status, or asks about what it got wrong.
func TestProposalsForRandomShapes(t *testing.T) {
	asked, all := 0, 0
	for seed := range testtier.Seeds(t, shapes) {
		all++
		r := rand.New(rand.NewPCG(seed, 36))
		s, steps := anyShape(r), simulate(r, 16+r.IntN(16))
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Logf("%+v", s)
			if seed%4 == 3 { // a table with one row per delivery
				s.History, s.Noise, s.ID = "none", "none", "field"
				all := slices.Clone(steps)
				steps = slices.DeleteFunc(steps, func(e step) bool {
					return slices.ContainsFunc(all, func(later step) bool { return later.delivery == e.delivery && later.at.After(e.at) })
				})
			}
			records, ids := s.render(r, steps)
			profile := proposeForRecords(t, records, "")
			if strings.Contains(profile, "The delivery ID or the status is in doubt") && !strings.Contains(profile, "? No field clearly holds status") {
				profile = proposeForRecords(t, records, profile) // the other questions follow once the paths are confirmed
			}
			questions := s.mistakes(t, profile, steps, records, ids)
			asked += min(len(questions), 1)
			for _, question := range questions {
				require.Regexp(t, question+`|\? No field clearly holds status`, profile)
				require.NotEqual(t, statusNames[0], s.Names, "built-in names leave nothing open:\n%s", profile)
			}
		})
	}
	t.Logf("%d of %d proposals were wrong, and asked about it", asked, all)
}

// This producer makes the ID of a CloudEvent from its time, so the events of two deliveries can share one.
func TestCollidingEventIDsAreNoDeliveryIDs(t *testing.T) {
	s := shape{Names: statusNames[4], Envelope: "cloudevent", ID: "key", Status: "cloudevent type", History: "none", Noise: "ping status"}
	r := rand.New(rand.NewPCG(1, 36))
	steps := simulate(r, 30)
	for i := 10; i < 50; i += 10 {
		other := slices.IndexFunc(steps[i:], func(e step) bool { return e.delivery != steps[i].delivery && e.status != steps[i].status })
		steps[i+other].at = steps[i].at
	}
	records, _ := s.render(r, steps)

	require.Contains(t, proposeForRecords(t, records, ""), "delivery_id: $key\n")
}

// The payments have a field named status, which fits better than the field in a delivery's list.
func TestIgnoredRecordsAddNoPaths(t *testing.T) {
	s := shape{Names: statusNames[7], Envelope: "maxwell", ID: "header", Status: "field", History: "shuffled", Noise: "other table"}
	for seed := range uint64(10) {
		r := rand.New(rand.NewPCG(seed, 36))
		steps := simulate(r, 24)
		records, ids := s.render(r, steps)
		profile := proposeForRecords(t, records, "")
		require.Contains(t, profile, "\n  events: checkpoints\n")
		require.Contains(t, profile, "\n  status: status\n")
		require.Empty(t, s.mistakes(t, profile, steps, records, ids), profile)
	}
}

func proposeForRecords(t *testing.T, records []samples.Record, given string) string {
	t.Helper()
	sample := sampleOf(t, "", given)
	for i := range records {
		sample.Add(&records[i])
	}
	profile, err := sample.Profile("a sample")
	require.NoError(t, err)
	return profile
}

const shapes = 160

func TestACleanNativeSampleRaisesNoQuestion(t *testing.T) {
	for seed := range uint64(30) {
		var events []string
		for _, e := range simulate(rand.New(rand.NewPCG(seed, 50)), 1+int(seed)) {
			events = append(events, string(text(object{"delivery_id": fmt.Sprint("D-", e.delivery), "status": statusNames[0][e.status], "occurred_at": e.at})))
		}
		profile := propose(t, events)
		require.Contains(t, profile, "no profile is needed")
		require.Empty(t, questionsOf(profile), profile)
	}
}
