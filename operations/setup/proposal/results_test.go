package proposal_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/model"
	"deliverystat/operations/setup/proposal"
	"deliverystat/operations/setup/trial"
)

// parcelLog collects the records of some topics. Its times are hours since a midnight.
type parcelLog []samples.Record

func hourOf(hours float64) time.Time {
	return time.Date(2026, 11, 2, 0, 0, 0, 0, time.UTC).Add(time.Duration(hours * float64(time.Hour)).Round(time.Second))
}

func stamp(hours float64) string { return hourOf(hours).Format(time.RFC3339) }

// add adds a record that is sent at some time. members are the names and the values of its fields.
func (l *parcelLog) add(topic, key string, sent float64, members ...any) {
	var entries []string
	for pair := range slices.Chunk(members, 2) {
		entries = append(entries, fmt.Sprintf("%q:%#v", pair[0], pair[1]))
	}
	*l = append(*l, samples.Record{Topic: topic, Key: []byte(key), Time: hourOf(sent).UnixNano(), Value: []byte("{" + strings.Join(entries, ",") + "}")})
}

func (l *parcelLog) records() []samples.Record {
	return slices.SortedStableFunc(slices.Values(*l), func(a, b samples.Record) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Time, b.Time))
	})
}

// requireFigures requires the live counts and the on-time rate in the comments of a proposal. onTime may be "".
func requireFigures(t *testing.T, p *proposal.Proposal, live, onTime string) {
	t.Helper()
	require.Contains(t, p.YAML, "#   live: "+live+";")
	if onTime != "" {
		require.Contains(t, p.YAML, "of all arrivals, "+onTime+"\n")
	}
}

// lockerShop has 60 parcels, each promised within 48 hours. Every third goes to the door, and is on time. Of the other 40,
// four reach the locker late. Customers come after 3, 10, 40 or 60 hours, and a reminder is sent after 24.
// Two parcels still wait, and two were never collected. So 56 are on time, and 4 are late.
func lockerShop(created, road, locker, reminder, expired, delivered string) []samples.Record {
	var log parcelLog
	for n := range 60 {
		id, begin := fmt.Sprint("P", 700+n), 6+float64(n)*1.13
		scan := func(status string, after float64) {
			log.add("scans", id, begin+after, "parcel_id", id, "status", status, "event_time", stamp(begin+after), "promised_at", stamp(begin+48))
		}
		arrival := 26 + float64(n%7)
		if n%15 == 1 {
			arrival = 55
		}
		scan(created, 0)
		scan(road, 5)
		if n%3 == 0 {
			scan(delivered, arrival)
			continue
		}
		scan(locker, arrival)
		collected := []float64{3, 10, 40, 60}[n%4]
		if collected > 24 {
			scan(reminder, arrival+24)
		}
		switch n {
		case 58, 59:
		case 2, 7:
			scan(expired, arrival+96)
		default:
			scan(delivered, arrival+collected)
		}
	}
	return log.records()
}

func TestEveryStepOfAWaitIsNamed(t *testing.T) {
	t.Parallel()
	for _, names := range []string{
		"CREATED IN_TRANSIT IN_LOCKER REMINDER_SENT NOT_COLLECTED DELIVERED",
		"CREATED IN_TRANSIT AWAITING_COLLECTION CUSTOMER_NOTIFIED NOT_COLLECTED DELIVERED",
		"CREATED SHIPPED DELIVERED_TO_LOCKER PICKUP_REMINDER NOT_COLLECTED DELIVERED",
		"CREATED SHIPPED READY_TO_PICKUP SECOND_NOTICE NOT_COLLECTED DELIVERED",
		"CREATED SHIPPED ON_HOLD_FOR_COLLECTION STILL_PENDING NOT_COLLECTED DELIVERED",
		"ANGELEGT UNTERWEGS IN_PACKSTATION ERINNERUNG FRIST_VORBEI ZUGESTELLT",
	} {
		t.Run(names, func(t *testing.T) {
			t.Parallel()
			s := strings.Fields(names)
			records := lockerShop(s[0], s[1], s[2], s[3], s[4], s[5])
			c := company{successes: s[5:], waits: s[2:4], returns: s[4:5]}

			require.Contains(t, proposeForTopics(t, records, nil).YAML, fmt.Sprintf("waits for its customer: %s, %s. ", s[2], s[3]))
			last := c.answerAll(t, records)
			require.Contains(t, last.YAML, s[3]+" 2")
			require.Contains(t, last.YAML, "of all arrivals, on time: 56, late: 4\n")
		})
	}
}

func TestAStepAfterWhichThePromiseIsRevisedIsNoWait(t *testing.T) {
	t.Parallel()
	var log parcelLog
	for n := range 40 {
		id, begin, due := fmt.Sprint("P", n), float64(n)*1.13, 30.0
		scan := func(status string, after float64) {
			log.add("scans", id, begin+after, "parcel_id", id, "status", status, "event_time", stamp(begin+after), "promised_at", stamp(begin+due))
		}
		scan("CREATED", 0)
		scan("SHIPPED", 4)
		if n%4 == 0 {
			due = 60
			scan("NEW_DATE_AGREED", 20)
		}
		scan("DELIVERED", due-3)
	}

	p := proposeForTopics(t, log.records(), nil)

	requireFigures(t, p, "none", "on time: 30, late: 10")
	require.Empty(t, p.Questions)
}

func checkNotes(t *testing.T, profile string, records []samples.Record) []string {
	t.Helper()
	p := parsed(t, profile)
	decoder, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	c := proposal.NewCheck(p)
	for i := range records {
		c.Add(&records[i], 0)
	}
	return c.Notes(decoder.AnyKey(), trial.SettingsOf(p))
}

func TestALiveStatusThatUndoesArrivalsIsNamed(t *testing.T) {
	t.Parallel()
	records := lockerShop("A", "B", "FACH", "MAHNUNG", "ABGELAUFEN", "FERTIG")
	const profile = `name: mine
event: {delivery_id: parcel_id, status: status, occurred_at: event_time}
lifecycle: [{name: A}, {name: B}, {name: FACH, successful: true}, {name: MAHNUNG}, {name: ABGELAUFEN}, {name: FERTIG, terminal: true}]
`

	notes := checkNotes(t, profile, records)

	require.Len(t, notes, 1)
	require.Contains(t, notes[0], "In 20 deliveries, a live status undid the arrival: MAHNUNG in 20, ABGELAUFEN in 2. ")
	require.Contains(t, checkNotes(t, profile+"returns: [ABGELAUFEN]\n", records)[0], "MAHNUNG in 20. If a parcel still waits for its customer in such a status, "+
		"give it successful: true in the profile's lifecycle. If the collection has expired, list the status in returns, together with ABGELAUFEN")
	require.Empty(t, checkNotes(t, withMarks(profile, "MAHNUNG", ", successful: true")+"returns: [ABGELAUFEN]\n", records))
}

// splitOrders has 30 orders, of which every third has two parcels. Of the 40 parcels, the second ones of three orders are under way.
func splitOrders(order, parcel, status, at string) []samples.Record {
	var log parcelLog
	for n := range 30 {
		id, begin := fmt.Sprint("W-", 400+3*n), float64(n)*0.7
		log.add("shop", id, begin, status, "PLACED", at, stamp(begin))
		log.add("shop", id, begin+1, status, "PACKED", at, stamp(begin+1))
		for second := range 1 + max(0, 1-n%3) {
			tracking, steps := fmt.Sprint("TN", 9000+7*n+second), []string{"IN_TRANSIT", "OUT_FOR_DELIVERY", "DELIVERED"}
			if second == 1 && n > 20 {
				steps = steps[:1]
			}
			for i, step := range steps {
				sent := begin + 3 + 2*float64(i) + 5*float64(second)
				log.add("carrier", tracking, sent, parcel, tracking, order, id, status, step, at, stamp(sent))
			}
		}
	}
	return log.records()
}

func TestSplitOrdersAreCountedByTheirParcels(t *testing.T) {
	t.Parallel()
	for _, names := range [][]string{{"order_id", "tracking_number", "status", "event_time"}, {"auftrag", "sendung", "schritt", "zeit"}} {
		records, order, parcel := splitOrders(names[0], names[1], names[2], names[3]), names[0], names[1]
		advice := fmt.Sprintf("the latest scan of any parcel would decide the status of its order. "+
			"To count the parcels, read topic carrier alone, and set delivery_id: %s, with order_id: %s", parcel, order)

		first := proposeForTopics(t, records, nil)
		require.True(t, first.InDoubt, first.YAML)
		require.Contains(t, first.YAML, "Of 30 values of "+order+", 10 have several parcels, so with that ID "+advice)

		byOrder := proposeForTopics(t, records, givenProfile(t, withEventKey(first.YAML, "delivery_id: ["+order+", $key]")))
		require.Contains(t, byOrder.YAML, "Of 30 delivery IDs, 10 can have several values of "+parcel+", each with its own steps. If those are parcels, "+advice)
		require.Zero(t, strings.Count(byOrder.YAML, "protect"), byOrder.YAML)
		notes := checkNotes(t, byOrder.YAML, records)
		require.Len(t, notes, 1)
		require.Contains(t, notes[0], advice)

		carrier := slices.DeleteFunc(records, func(r samples.Record) bool { return r.Topic != "carrier" })
		advised := proposeForTopics(t, carrier, givenProfile(t, fmt.Sprintf("event: {delivery_id: %s, order_id: %s}", parcel, order)))
		requireFigures(t, advised, "IN_TRANSIT 3", "")
		require.Contains(t, advised.YAML, "\n  order_id: "+order+"\n")
		require.Empty(t, checkNotes(t, advised.YAML, carrier))
	}
}

func TestTopicsThatOnlyAnotherFieldLinksStopTheProposal(t *testing.T) {
	t.Parallel()
	const step = `"status":"#S","at":"#T"}`
	for name, c := range map[string]struct {
		layout
		profile, want string
	}{
		"no field is in all topics": {
			layout{records: []string{
				`orders {"order_id":"O#D",` + step, `shipments {"shipment_id":"S7#D","order_id":"O#D",` + step, `scans {"shipment_id":"S7#D",` + step,
			}},
			"[shipment_id, order_id]",
			"Topic orders shares no delivery ID with topic shipments, although order_id of shipments links their records. So a delivery is counted twice. " +
				"No field has the same ID in all records. Leave topic orders out, or have the producer send order_id in each record of scans",
		},
		"both topics have a further ID": {
			layout{records: []string{`packing {"id":"A#D","beleg":"B5#D",` + step, `packing {"id":"A#D","beleg":"B5#D",` + step, `road {"id":"C#D","beleg":"B5#D",` + step}},
			"id", "Put beleg first in the paths of delivery_id",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			records, _ := c.publish()

			notes := checkNotes(t, "name: mine\nevent: {status: status, occurred_at: at, delivery_id: "+c.profile+"}", records)

			require.Len(t, notes, 1)
			require.Contains(t, notes[0], c.want)
			require.True(t, proposeForTopics(t, records, nil).InDoubt)
		})
	}
}

// fortyOrders adds the records of 40 orders, which begin at irregular times.
func fortyOrders(add func(log *parcelLog, n int, id string, begin float64)) []samples.Record {
	var log parcelLog
	for n := range 40 {
		add(&log, n, fmt.Sprint("O", 300+n), 24*float64(n%3)+6+float64(n)*0.11)
	}
	return log.records()
}

// closingsOfWholeDays has 32 delivered orders, of which half were shipped on the same day. Two of the 32 are returned later.
// The days begin at an offset from UTC.
func closingsOfWholeDays(offset float64, created, shipped, delivered string) []samples.Record {
	return fortyOrders(func(log *parcelLog, n int, id string, begin float64) {
		event := func(status string, sent, at float64) {
			log.add("orders", id, sent-offset, "order_id", id, "status", status, "event_time", stamp(at-offset))
		}
		shippedAt, day := begin+22, 24*float64(n%3+1+n%2)
		event(created, begin, begin)
		event(shipped, shippedAt, shippedAt)
		if n < 32 {
			event(delivered, day+20, day)
		}
		if n < 2 {
			event("RETURNED", day+23, day+23)
		}
	})
}

func TestTheTruthfulAnswersGiveTheTrueFigures(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		company
		records      []samples.Record
		live, onTime string
		has          string
	}{
		"closings have only their day": {
			company: company{successes: []string{"DELIVERED"}, ends: []string{"RETURNED"}},
			records: closingsOfWholeDays(0, "CREATED", "SHIPPED", "DELIVERED"), live: "SHIPPED 8", has: "RETURNED",
		},
		"the same in Seoul and in Swedish": {
			company: company{successes: []string{"LEVERERAD"}, ends: []string{"RETURNED"}},
			records: closingsOfWholeDays(9, "SKAPAD", "SKICKAD", "LEVERERAD"), live: "SKICKAD 8",
		},
		"the date of the handover is entered on the same or a later day": {
			records: fortyOrders(func(log *parcelLog, n int, id string, begin float64) {
				day := func(hours float64) string { return hourOf(hours).Format(time.DateOnly) }
				event := func(status string, at float64, handover string) {
					log.add("orders", id, at, "order_id", id, "status", status, "updated_at", stamp(at), "promised_date", day(begin+48), "handover_date", handover)
				}
				handover := begin + 52 + 24*float64(max(0, 1-n%10)) // every tenth is late
				event("CREATED", begin, "")
				event("SHIPPED", begin+5, "")
				event("DELIVERED", handover+48*float64(n%2), day(handover))
			}),
			live: "none", onTime: "on time: 36, late: 4",
		},
		"a topic has only new promises": {
			company: company{noSteps: []string{"plans"}},
			records: fortyOrders(func(log *parcelLog, n int, id string, begin float64) {
				for i, status := range []string{"CREATED", "IN_TRANSIT", "DELIVERED"}[:3-n/30] {
					log.add("scans", id, begin+4*float64(i), "parcel_id", id, "status", status, "event_time", stamp(begin+4*float64(i)))
				}
				log.add("plans", id, begin+5, "parcel_id", id, "promised_at", stamp(24*float64(n%3)+23), "event_time", stamp(begin+5))
			}),
			live: "IN_TRANSIT 10",
		},
		"a number orders the steps of one minute": {
			company: company{fields: []string{"folge"}},
			records: fortyOrders(func(log *parcelLog, n int, id string, begin float64) {
				steps, minutes := []string{"RECEIVED", "BOXING", "LABELING", "DELIVERED"}, []float64{0, 9, 11, 40}
				if n%3 == 0 {
					steps[1], steps[2], minutes[2] = steps[2], steps[1], minutes[1]
				}
				for i, status := range steps[:4-n/34] {
					at := begin + minutes[i]/60
					log.add("orders", id, at, "order_id", id, "status", status, "event_time", stamp(at), "folge", 10*(i+1))
				}
			}),
			live: "BOXING 2, LABELING 4",
		},
		"a record has the time of its loading too": {
			company: company{fields: []string{"zeitpunkt"}},
			records: fortyOrders(func(log *parcelLog, n int, id string, begin float64) {
				for i, status := range []string{"CREATED", "SHIPPED", "DELIVERED"} {
					at := begin + 2*float64(i)
					loaded := at + float64(n%5)/60
					if n < 5 && status == "SHIPPED" {
						loaded += 9
					}
					log.add("orders", id, loaded, "order_id", id, "status", status, "zeitpunkt", stamp(at), "loaded_at", stamp(loaded))
				}
			}),
			live: "none", has: "occurred_at: zeitpunkt\n",
		},
		"a return ends in a name with DELIVERED": {
			records: endsOfReturns("DELIVERED_TO_SENDER"), live: "RETURNING 4", has: "{name: DELIVERED_TO_SENDER, terminal: true",
		},
		"a return ends in an unknown name": {
			company: company{ends: []string{"BEIM_ABSENDER"}},
			records: endsOfReturns("BEIM_ABSENDER"), live: "RETURNING 4", has: "{name: BEIM_ABSENDER, terminal: true",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			last := c.answerAll(t, c.records)

			requireFigures(t, last, c.live, c.onTime)
			require.Contains(t, last.YAML, c.has)
			require.Len(t, slices.DeleteFunc(last.Profile.Lifecycle().Defined(), func(s model.StatusInfo) bool { return !s.Successful }), 1, last.YAML)
		})
	}
}

// endsOfReturns has 12 returns among 40 orders, of which 4 are still on their way.
func endsOfReturns(end string) []samples.Record {
	return fortyOrders(func(log *parcelLog, n int, id string, begin float64) {
		steps := []string{"CREATED", "IN_TRANSIT", "DELIVERED"}
		if n < 12 {
			steps = append(steps[:2], "RETURNING", end)[:4-n/8]
		}
		for i, status := range steps {
			log.add("orders", id, begin+5*float64(i), "order_id", id, "status", status, "event_time", stamp(begin+5*float64(i)))
		}
	})
}
