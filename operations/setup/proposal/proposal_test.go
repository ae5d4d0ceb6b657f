package proposal_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/codecstest"
	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/setup/proposal"
)

// history returns the events of some deliveries that pass all but the last few statuses, and end in one of
// those. In template, ID, ORDER, STATUS, TIME (RFC 3339), UNIX, CREATED and N (the number of the event) are
// placeholders.
func history(template string, live, ends []string) []string {
	var all []string
	start := time.Date(2026, 12, 24, 9, 0, 0, 0, time.UTC)
	for d := range 12 {
		begin := start.Add(time.Duration(d) * 7 * time.Minute)
		for i, status := range append(append([]string{}, live...), ends[d%len(ends)]) {
			at := begin.Add(time.Duration(i) * 5 * time.Minute)
			all = append(all, strings.NewReplacer(
				"ID", fmt.Sprintf("D-%d", 7000+d), "ORDER", fmt.Sprintf("O-%d", 9000+d*3), "STATUS", status, "TIME", at.Format(time.RFC3339),
				"UNIX", fmt.Sprint(at.Unix()), "CREATED", begin.Format(time.RFC3339), "ETA", begin.Add(time.Hour).Format(time.RFC3339),
				"N", fmt.Sprint(len(all)), "SHOP", fmt.Sprint(d%3), "LOCAL", at.Format("2006-01-02 15:04:05"),
			).Replace(template))
		}
	}
	return all
}

func propose(t *testing.T, events []string) string {
	t.Helper()
	var sample recordList
	for i, event := range events {
		sample.Add(&samples.Record{Place: samples.Place(i + 1), Value: []byte(event)})
	}
	text, err := sample.Profile("a sample")
	require.NoError(t, err)
	return text
}

// requireReads fails unless the profile reads all events of the sample, and knows their
// statuses.
func requireReads(t *testing.T, text string, events []string) *input.Profile {
	t.Helper()
	profile, err := input.ParseProfile([]byte(text))
	require.NoError(t, err, text)
	decoder, err := profile.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	for _, event := range events {
		var out input.Decoded
		decoder.ForSamples().Decode(new((&samples.Record{Value: []byte(event)}).AsWritten()), &out)
		require.Equal(t, input.IsEvent, out.Outcome, "%s %s\n%s", out.Detail, event, text)
		require.NotEqual(t, model.Unknown, out.Event.Status, "%s\n%s", event, text)
	}
	return profile
}

// The payloads of delivery services, as their documentation describes them: the profile
// has the right fields, or asks.
func TestPayloadsOfDeliveryServices(t *testing.T) {
	for name, c := range map[string]struct {
		template   string
		live, ends []string
		want       []string // lines of the profile, or parts of them
		terminal   string   // the statuses that end a delivery
	}{
		"DoorDash Drive, webhook": {
			`{"event_name":"STATUS","external_delivery_id":"ID","created_at":"CREATED","updated_at":"TIME","fee":975,"currency":"USD",` +
				`"pickup_address":"901 Market Street","dropoff_time_estimated":"ETA","dasher_id":17}`,
			[]string{"DASHER_CONFIRMED", "DASHER_CONFIRMED_PICKUP_ARRIVAL", "DASHER_PICKED_UP", "DASHER_CONFIRMED_DROPOFF_ARRIVAL"},
			[]string{"DASHER_DROPPED_OFF", "DELIVERY_CANCELLED"},
			[]string{"delivery_id: external_delivery_id", "status: event_name", "occurred_at: updated_at"},
			"DASHER_DROPPED_OFF DELIVERY_CANCELLED",
		},
		"DoorDash Drive, state": {
			`{"external_delivery_id":"ID","delivery_status":"STATUS","updated_at":"TIME","created_at":"CREATED"}`,
			[]string{"created", "confirmed", "enroute_to_pickup", "arrived_at_pickup", "picked_up", "enroute_to_dropoff", "arrived_at_dropoff"},
			[]string{"delivered", "cancelled", "returned"},
			[]string{"delivery_id: external_delivery_id", "status: delivery_status", "occurred_at: updated_at"},
			"CANCELLED DELIVERED RETURNED",
		},
		"Uber, orders": {
			`{"event_id":"e-N","event_type":"dapi.status_changed","event_time":UNIX,"meta":{"external_order_id":"ORDER","courier_trip_id":"ID","status":"STATUS"}}`,
			[]string{"SCHEDULED", "EN_ROUTE_TO_PICKUP", "ARRIVED_AT_PICKUP", "EN_ROUTE_TO_DROPOFF"},
			[]string{"COMPLETED", "FAILED"},
			[]string{"status: meta.status", "occurred_at: event_time", "event_id: event_id", "know a delivery by meta."},
			"COMPLETED FAILED",
		},
		"Grubhub Connect": {
			`{"delivery_id":"ID","order_uuid":"ORDER","status":"STATUS","timestamp":"TIME","estimated_delivery_time":"ETA"}`,
			[]string{"DRIVER_EN_ROUTE_TO_PICKUP", "ARRIVED_AT_PICKUP", "PICKED_UP", "OUT_FOR_DELIVERY", "ARRIVED_AT_DROPOFF"},
			[]string{"DELIVERED"},
			[]string{"delivery_id: delivery_id", "status: status", "occurred_at: timestamp"},
			"DELIVERED",
		},
		"Stuart, deliveries": {
			`{"event":"delivery","type":"update","data":{"id":"ID","status":"STATUS","clientReference":"ORDER","driver":{"id":4,"status":"busy"}}}`,
			[]string{"pending", "picking", "almost_picking", "waiting_at_pickup", "delivering", "almost_delivering", "waiting_at_dropoff"},
			[]string{"delivered", "cancelled"},
			[]string{"delivery_id: data.id", "status: data.status", "occurred_at: $record", "? No event time was found"},
			"CANCELLED DELIVERED",
		},
		"Lalamove": {
			`{"apiKey":"k","timestamp":UNIX,"eventId":"e-N","eventType":"ORDER_STATUS_CHANGED","data":{"order":{"orderId":"ID","market":"HK","status":"STATUS","previousStatus":"ASSIGNING_DRIVER"}}}`,
			[]string{"ASSIGNING_DRIVER", "ON_GOING", "PICKED_UP"},
			[]string{"COMPLETED", "CANCELED", "REJECTED", "EXPIRED"},
			[]string{"delivery_id: data.order.orderId", "status: data.order.status", "occurred_at: timestamp", "event_id: eventId"},
			"CANCELED COMPLETED EXPIRED REJECTED",
		},
		"Shippo": {
			`{"event":"track_updated","test":false,"data":{"carrier":"carrier-SHOP","tracking_number":"ID","eta":"ETA","tracking_status":{"object_id":"o-N","status":"STATUS","status_details":"x","status_date":"TIME"}}}`,
			[]string{"PRE_TRANSIT", "TRANSIT"},
			[]string{"DELIVERED", "RETURNED", "FAILURE"},
			[]string{"delivery_id: data.tracking_number", "status: data.tracking_status.status", "occurred_at: data.tracking_status.status_date", "service: data.carrier"},
			"DELIVERED FAILURE RETURNED",
		},
		"Shopify fulfillment events": {
			`{"id":N,"fulfillment_id":"ID","status":"STATUS","happened_at":"TIME","created_at":"TIME","shop_id":SHOP,"order_id":"ORDER"}`,
			[]string{"label_printed", "confirmed", "in_transit", "out_for_delivery", "attempted_delivery"},
			[]string{"delivered", "failure"},
			[]string{"delivery_id: fulfillment_id", "status: status", "occurred_at: happened_at", "order_id: order_id", "store_id: shop_id"},
			"DELIVERED FAILURE",
		},
		"a Korean platform": {
			`{"배달번호":"ID","주문번호":"ORDER","상태":"STATUS","변경일시":"LOCAL","지역":"서울 SHOP","배달서비스":"바로배달 SHOP"}`,
			[]string{"배달생성", "배차완료", "픽업준비요청", "픽업완료"},
			[]string{"전달완료", "취소"},
			[]string{"delivery_id: 배달번호", "status: 상태", "occurred_at: 변경일시", `zone: "Asia/Seoul"`, "? The event times have no time zone", "order_id: 주문번호", "region: 지역", "service: 배달서비스"},
			"CANCELLED DELIVERED FAILED RETURNED", // the built-in ones
		},
		"a Korean parcel service, statuses of its own": {
			`{"송장번호":"ID","단계":"STATUS","시각":"TIME"}`,
			[]string{"접수", "집하완료", "간선하차", "배송출발"},
			[]string{"배송완료", "반송완료"},
			[]string{"delivery_id: 송장번호", "status: 단계", "occurred_at: 시각", "labels: {en: 간선하차, ko: 간선하차}"},
			"DELIVERED RETURNED",
		},
		"change events of a table": {
			`{"before":null,"after":{"id":"ID","state":"STATUS","created_at":"CREATED","updated_at":"TIME","shop_no":SHOP},"source":{"connector":"postgresql","ts_ms":1,"lsn":N},"op":"u"}`,
			[]string{"new", "assigned", "picked_up"},
			[]string{"delivered", "cancelled"},
			[]string{"delivery_id: id", "status: state", "occurred_at: [$commit, updated_at]", "store_id: shop_no"},
			"CANCELLED DELIVERED",
		},
		"CloudEvents": {
			`{"specversion":"1.0","id":"c-N","source":"/shop","type":"shop.parcel","time":"TIME","data":{"parcel":{"no":"ID","state":"STATUS"},"at":"TIME"}}`,
			[]string{"CREATED", "PICKED_UP"},
			[]string{"DELIVERED", "FAILED"},
			[]string{"delivery_id: parcel.no", "status: parcel.state", "occurred_at: at"},
			"CANCELLED DELIVERED FAILED RETURNED", // the built-in ones
		},
		"codes": {
			`{"delivery_no":"ID","status":STATUS,"ts":UNIX,"seq":N}`,
			[]string{"10", "20", "30"},
			[]string{"90"},
			[]string{"delivery_id: delivery_no", "status: status", "occurred_at: ts", "sequence: seq", "# 12 reached, 0 moved on, 12 still here"},
			"STATUS_90",
		},
	} {
		t.Run(name, func(t *testing.T) {
			events := history(c.template, c.live, c.ends)
			text := propose(t, events)
			for _, want := range c.want {
				require.Contains(t, text, want)
			}
			l := requireReads(t, text, events).Lifecycle()
			var terminal []string
			for i := range l.Len() {
				if s := model.Status(i); l.Terminal(s) && s != l.Abandoned() {
					terminal = append(terminal, l.Name(s))
				}
			}
			require.ElementsMatch(t, strings.Fields(c.terminal), terminal, text)

			// A single event is weak evidence. The profile is still right, or asks.
			text = propose(t, events[:1])
			requireReads(t, text, events[:1])
			for _, want := range c.want[:min(len(c.want), 3)] {
				_, path, _ := strings.Cut(want, ": ")
				asked := regexp.MustCompile(`\?.*` + regexp.QuoteMeta(path))
				require.True(t, strings.Contains(text, want) || asked.MatchString(text), "%s\n%s", want, text)
			}
		})
	}
}

// Debezium's outbox records are recognized in every envelope.
func TestCapturedRecords(t *testing.T) {
	testtier.Slow(t)
	for _, fixture := range codecstest.Fixtures() {
		t.Run(fixture.Name, func(t *testing.T) {
			var sample recordList
			values := 0
			for _, r := range fixture.Records {
				if r.Value != nil {
					values++
					sample.Add(&samples.Record{Key: r.Key, Value: r.Value, Headers: r.Headers, Time: r.Timestamp.UnixNano()})
				}
			}
			if values == 0 {
				t.Skip("it has no values")
			}
			text, err := sample.Profile("a capture")
			require.NoError(t, err)
			require.Contains(t, text, "extends: built-in")
			require.Equal(t, parsed(t, text).Describe(), parsed(t, proposeForRecords(t, sample.records, text)).Describe())
		})
	}
}

// Where two fields would do, the second is asked about.
func TestAPlausibleAlternativeIsMentioned(t *testing.T) {
	file := strings.Join(history(`{"delivery_no":"ID","shipment_no":"ORDER","state":"STATUS","order_status":"xSTATUS","event_time":"TIME","timestamp":UNIX}`,
		[]string{"NEW", "SENT"}, []string{"GONE"}), "\n")
	questions := questionsOf(proposeForFile(t, file))
	require.Len(t, questions, 2, "the other status and the other time would count the same")
	require.Contains(t, questions[0], "? Does GONE end a delivery?")
	require.Contains(t, questions[1], "by shipment_no instead of delivery_no?")
}

// A delivery's events are ordered by time, not by line. The lines break ties, from whichever end the file
// begins.
func TestOrderOfEvents(t *testing.T) {
	var oldest []string
	for d := range 12 {
		for i, status := range []string{"접수", "상차", "하차", "배송출발", "배송완료"} {
			oldest = append(oldest, fmt.Sprintf(`{"송장번호":"P-%d","상태":%q,"처리일시":"2026-12-24 %02d:%02d"}`, d, status, 9+d/6, d%6*10+i/2))
		}
	}
	newest := slices.Clone(oldest)
	slices.Reverse(newest)
	mixed := history(`{"송장번호":"ID","상태":"STATUS","처리일시":"LOCAL"}`, []string{"접수", "상차", "하차", "배송출발"}, []string{"배송완료"})
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(mixed), func(i, j int) { mixed[i], mixed[j] = mixed[j], mixed[i] })
	for name, events := range map[string][]string{"oldest first": oldest, "newest first": newest, "in no order": mixed} {
		t.Run(name, func(t *testing.T) {
			text := propose(t, events)
			require.Regexp(t, `(?s)- .*접수.*\n  - .*상차.*\n  - .*하차.*\n  - .*배송출발.*\n  - .*배송완료.*\naliases`, text)
			require.NotRegexp(t, `\? .*배송완료`, text, "the final status raises no question")
		})
	}
}

// Also where a built-in profile fits.
func TestShortenedIDs(t *testing.T) {
	for field, template := range map[string]string{
		"parcel_no":   `{"parcel_no":"ID","state":"STATUS","at":"TIME"}`,
		"delivery_id": `{"delivery_id":"ID","status":"STATUS","occurred_at":"TIME"}`,
	} {
		events := history(template, []string{"CREATED", "PICKED_UP"}, []string{"DELIVERED"})
		require.NotContains(t, propose(t, events), "# ? ")
		for i := range events {
			events[i] = regexp.MustCompile(`D-\d+`).ReplaceAllString(events[i], "6.01234E+12")
		}
		text := propose(t, events)
		require.Regexp(t, `\? .* shortened by a spreadsheet, .* to "6.01234E\+12"`, text, field)
		require.Contains(t, text, "format the column as text")
	}
}

// A table with one row a delivery, and a column for the time of each step.
func TestTimesOfSteps(t *testing.T) {
	steps := []string{"접수", "상차", "배송출발", "배송완료"}
	var events []string
	for d := range 20 {
		event := fmt.Sprintf(`{"송장번호":"P-%d","현재상태":%q`, d, steps[d%4])
		for i := range d%4 + 1 {
			event += fmt.Sprintf(`,"%s일시":"2026-12-24 %02d:%02d"`, steps[i], 9+i, d)
		}
		events = append(events, event+"}")
	}
	text := proposeAgain(t, strings.Join(events, "\n"), propose(t, events))
	require.Contains(t, text, "? Each delivery has one row with several times.")
	require.Contains(t, text, "occurred_at: [배송완료일시, 배송출발일시, 상차일시, 접수일시]")
	require.Contains(t, text, "? Does 상차 end a delivery?")
	l := requireReads(t, text, events).Lifecycle()
	for i := range l.Len() {
		if s := model.Status(i); s != l.Abandoned() {
			require.Equal(t, l.Name(s) == "DELIVERED", l.Terminal(s), text)
		}
	}
}

func TestSamplesWithoutEvents(t *testing.T) {
	var sample recordList
	sample.Add(&samples.Record{Value: []byte(`{"temperature":21.5,"sensor":"a"}`)})
	_, err := sample.Profile("a sample")
	require.ErrorIs(t, err, proposal.ErrNoEvents)
	require.ErrorContains(t, err, "the fields are temperature, sensor")
}

// Any sample gives a valid profile.
func FuzzProfile(f *testing.F) {
	for _, event := range history(`{"a.b":{"배달번호":"ID","#":["x",{"$s":"STATUS"}]},"at":"TIME","type":"x, y: z"}`, []string{"new", "- ?"}, []string{"done\n"})[:3] {
		f.Add([]byte(event), []byte(event))
	}
	f.Add([]byte(`{"id":1,"status":"null","":"~"}`), []byte(`{"id":"1","status":"true","time":[2026,1,2]}`))
	f.Add([]byte(`{"id":1,"status":"new","a":""}`), []byte(`{"id":1,"status":"done","a":true}`))
	f.Add([]byte(`{"id":1,"a":""}`), []byte(`{"id":1,"a":"new\tly"}`))
	f.Fuzz(func(t *testing.T, one, other []byte) {
		var sample recordList
		for _, value := range [][]byte{one, other, one} {
			sample.Add(&samples.Record{Value: value})
		}
		text, err := sample.Profile("a sample")
		if err != nil {
			return
		}
		_, err = input.ParseProfile([]byte(text))
		require.NoError(t, err, text)
	})
}
