package audit_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/inspect/audit"
	"deliverystat/processors/processorstest"
)

func decoder(t require.TestingT) *input.Decoder {
	d, err := input.NewDecoder(input.FormatAuto, model.BuiltinLifecycle())
	require.NoError(t, err)
	return d
}

func settingsOf(r referencemodel.Rules) *counting.Settings {
	s := &counting.Settings{
		Lifecycle: r.Lifecycle, OrderBy: counting.ByEventTime, Lateness: r.Lateness, AbandonAfter: r.AbandonAfter,
		MaxFuture: r.MaxFuture, TerminalSkew: r.TerminalSkew, Dimensions: r.Dimensions,
		RememberEndings: r.RememberEndings, KeepClosed: r.KeepClosed,
	}
	if r.BySequence {
		s.OrderBy = counting.BySequence
	}
	return s
}

// stateOf returns the state of a row according to steps: "" is none.
func stateOf(steps []audit.Step) string {
	state := ""
	for _, s := range steps {
		switch s.What {
		case audit.Applied:
			if state == "" {
				state = "live"
			}
		case audit.Closed, audit.Abandoned:
			state = "closed"
		case audit.Reopened, audit.Restarted:
			state = "live"
		case audit.Evicted:
			state = "ended"
		case audit.Forgotten:
			state = ""
		default: // the other steps leave the row as it is
		}
	}
	return state
}

// For random inputs, with marks on late events, each decision and the row are
// those of the reference model after every record, and the steps alone show
// whether the row is live, closed, ended or none.
func TestPropertyExplanationsAgreeWithTheModel(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		rules := processorstest.Rules().Draw(t, "rules")
		d := decoder(t)
		records := processorstest.Records(50).Draw(t, "records")
		s := settingsOf(rules)
		reference := referencemodel.New(rules)
		x := audit.NewExplanation(s, d, "d0")
		coverage, isExact := processorstest.ModelCoverage{}, true
		var events []*model.Event
		for i, r := range records {
			rec := processorstest.LogRecord{Record: r}
			if rapid.IntRange(0, 7).Draw(t, "accept late") == 7 {
				rec.Headers = func() []input.Header {
					return []input.Header{{Key: "deliverystat.accept_late", Value: []byte("true")}}
				}
			}
			entry := processorstest.Entry(d, &rec, false)
			isExact = isExact && (r.Key != "d0" || coverage.Admit(reference, entry))
			verdict := reference.Apply(entry)
			if r.Key == "d0" && entry.Event != nil && verdict.Result != referencemodel.DeadLetter {
				events = append(events, entry.Event)
			}
			said := len(x.Steps)
			x.Record(int64(i), &input.Record{Key: r.Key, Value: r.Value, Headers: rec.Headers, Timestamp: r.Timestamp.UnixNano()}, false)

			want, exists := reference.Rows()["d0"]
			got, found := x.Delivery()
			require.Equal(t, exists, found, "record %d\n%s", i, processorstest.Describe(records))
			got = referencemodel.Modelled(got)
			if want.Dimensions != got.Dimensions && processorstest.ExemptRowValues(rules, events)["d0"] {
				want.Dimensions = got.Dimensions
			}
			if !isExact && got.RawStatus == "" { // a row keeps it only for the event that was the latest so far
				want.RawStatus = ""
			}
			require.Empty(t, cmp.Diff(want, got), "record %d\n%s", i, processorstest.Describe(records))
			state := map[bool]string{false: "live", true: "closed"}[want.Closed]
			if !exists {
				state = ""
			}
			if ending, ended := reference.Endings()["d0"]; ended && !exists {
				state = "ended"
				require.Equal(t, [2]int64{int64(ending.Status), ending.ClosedAt}, [2]int64{int64(x.Ending().Status), x.Ending().ClosedAt})
			} else {
				require.Nil(t, x.Ending())
			}
			require.Equal(t, state, stateOf(x.Steps), "record %d\n%s\n%+v", i, processorstest.Describe(records), x.Steps)
			var own []audit.Step
			for _, step := range x.Steps[said:] {
				require.Equal(t, int64(i), step.Offset)
				require.NotEmpty(t, step.Why)
				if step.Own {
					own = append(own, step)
				}
			}
			if r.Key != "d0" {
				require.Empty(t, own)
				continue
			}
			require.Len(t, own, 1)
			require.Equal(t, verdict.Reason, own[0].Reason)
			switch {
			case verdict.Result == referencemodel.DeadLetter:
				require.Contains(t, []audit.Result{audit.Late, audit.Rejected}, own[0].What)
			case !isExact && verdict.Result != referencemodel.Applied && own[0].What != audit.Result(verdict.Result):
				// An ending has no event IDs, so it can take a stale event for a duplicate, and a duplicate for a new event.
				mistaken := map[referencemodel.Result]referencemodel.Result{
					referencemodel.Stale: referencemodel.Duplicate, referencemodel.Duplicate: referencemodel.Applied,
				}
				require.Equal(t, audit.Result(mistaken[verdict.Result]), own[0].What, processorstest.Describe(records))
			default:
				require.Equal(t, audit.Result(verdict.Result), own[0].What, processorstest.Describe(records))
			}
		}
	})
}

// stepsOf returns the What and Why of each step.
func stepsOf(x *audit.Explanation) [][2]string {
	var said [][2]string
	for _, s := range x.Steps {
		said = append(said, [2]string{string(s.What), s.Why})
	}
	return said
}

// The words of each decision and of each state change of a row, in one story.
func TestExplanationsInWords(t *testing.T) {
	s := counting.DefaultSettings()
	s.RememberEndings = 0
	s.Lateness, s.AbandonAfter, s.MaxFuture = 10*time.Second, 60*time.Second, time.Hour
	x := audit.NewExplanation(s, decoder(t), "a")
	offset := int64(0)
	send := func(id, status string, at, recorded int, headers ...input.Header) {
		occurred := noon.Add(time.Duration(at) * time.Second).Format(time.RFC3339)
		r := &input.Record{
			Key: id, Value: []byte(`{"delivery_id":"` + id + `","status":"` + status + `","occurred_at":"` + occurred + `"}`),
			Headers: func() []input.Header { return headers }, Timestamp: noon.Add(time.Duration(recorded) * time.Second).UnixNano(),
		}
		x.Record(offset, r, false)
		offset++
	}
	send("a", "CREATED", 0, 0)
	send("a", "DELIVERING", 3, 3)
	send("a", "PICKED_UP", 1, 4)
	send("a", "PICKED_UP", 1, 4)
	send("a", "DELIVERING", 3, 5)
	send("a", "ASSIGNED", 3, 5)
	x.Record(offset, &input.Record{Key: "a", Timestamp: noon.UnixNano()}, false)
	offset++
	x.Record(offset, &input.Record{Key: "a", Value: []byte("{"), Timestamp: noon.UnixNano()}, false)
	offset++
	send("a", "DELIVERED", 5, 6)
	send("a", "RETURNING", 6, 6)
	send("b", "CREATED", 67, 67)
	send("b", "ASSIGNED", 77, 77)
	send("a", "PICKED_UP", 1, 78)
	send("a", "PICKED_UP", 1, 78, input.Header{Key: "deliverystat.accept_late", Value: []byte("true")})

	require.Equal(t, [][2]string{
		{"applied", "it is the first event of the delivery"},
		{"applied", "it follows CREATED at 2026-11-30T12:00:00Z by event time"},
		{"stale", "DELIVERING at 2026-11-30T12:00:03Z is later by event time, so it only adds to the timeline or the attributes"},
		{"stale", "DELIVERING at 2026-11-30T12:00:03Z is later by event time, so it changes nothing"},
		{"duplicate", "it is a duplicate of the newest event"},
		{"stale", "DELIVERING at 2026-11-30T12:00:03Z is later by lifecycle rank, so it only adds to the timeline or the attributes"},
		{"ignored", "the record is not a delivery event"},
		{"rejected", x.Steps[7].Why},
		{"applied", "it follows DELIVERING at 2026-11-30T12:00:03Z by event time"},
		{"closed", "DELIVERED at 2026-11-30T12:00:05Z closes the delivery"},
		{"applied", "it follows DELIVERED at 2026-11-30T12:00:05Z by event time"},
		{"re-opened", "it is now RETURNING, was DELIVERED"},
		{"abandoned", "no event since 2026-11-30T12:00:06Z, and the partition's stream time, 2026-11-30T12:01:07Z, is more than abandon-after 1m0s past it"},
		{"forgotten", "it closed at 2026-11-30T12:01:06Z, and the partition's stream time, 2026-11-30T12:01:17Z, is more than allowed-lateness 10s past that; the eviction watermark is 2026-11-30T12:00:06Z"},
		{"late", "the order time 2026-11-30T12:00:01Z is not after 2026-11-30T12:00:06Z, up to which the endings of deliveries are not remembered"},
		{"applied", "it is the first event of the delivery; the event is late, but has the accept-late header"},
		{"abandoned", "no event since 2026-11-30T12:00:01Z, and the partition's stream time, 2026-11-30T12:01:17Z, is more than abandon-after 1m0s past it"},
		{"forgotten", "it closed at 2026-11-30T12:01:01Z, and the partition's stream time, 2026-11-30T12:01:17Z, is more than allowed-lateness 10s past that; the eviction watermark is 2026-11-30T12:00:06Z"},
	}, stepsOf(x))
	require.Equal(t, model.Unreadable, x.Steps[7].Reason)
	require.Nil(t, x.Steps[7].Event)
	require.Equal(t, int64(10), x.Steps[12].Offset, "the record of the other delivery that advanced stream time")
}

func TestExplanationsOfEndingsInWords(t *testing.T) {
	x := audit.NewExplanation(counting.DefaultSettings(), decoder(t), "a")
	offset := int64(0)
	send := func(id, status string, day, recorded int) {
		x.Record(offset, &input.Record{
			Key: id, Timestamp: noon.AddDate(0, 0, recorded).UnixNano(),
			Value: []byte(`{"delivery_id":"` + id + `","status":"` + status + `","occurred_at":"` + noon.AddDate(0, 0, day).Format(time.RFC3339) + `"}`),
		}, false)
		offset++
	}
	send("a", "DELIVERED", 1, 1)
	send("b", "CREATED", 3, 3)
	send("a", "CREATED", 0, 3)
	send("a", "CREATED", 0, 3)
	require.Equal(t, &audit.Ending{Status: x.Steps[0].Event.Status, ClosedAt: noon.AddDate(0, 0, 1).UnixNano(), Until: noon.AddDate(0, 0, 31).UnixNano()}, x.Ending())
	send("a", "DELIVERED", 5, 5)
	send("a", "CREATED", 6, 6)
	send("a", "PICKED_UP", 1, 6)
	require.Nil(t, x.Ending())
	send("a", "CANCELLED", 7, 7)
	send("b", "CREATED", 9, 9)
	send("b", "CREATED", 38, 38)
	send("a", "CREATED", 6, 38)

	require.Equal(t, [][2]string{
		{"applied", "it is the first event of the delivery"},
		{"closed", "DELIVERED at 2026-12-01T12:00:00Z closes the delivery"},
		{"evicted", "it closed at 2026-12-01T12:00:00Z, and the partition's stream time, 2026-12-03T12:00:00Z, is more than allowed-lateness 24h0m0s past that; " +
			"the eviction watermark is 2026-12-01T12:00:00Z; its ending is remembered until stream time 2026-12-31T12:00:00Z"},
		{"stale", "DELIVERED at 2026-12-01T12:00:00Z is later by event time, so it only adds to the timeline or the attributes"},
		{"stale", "the delivery ended as DELIVERED at 2026-12-01T12:00:00Z, and the event adds nothing to its ending"},
		{"applied", "it follows DELIVERED at 2026-12-01T12:00:00Z by event time"},
		{"closed", "it has a row again, and stays DELIVERED since 2026-12-01T12:00:00Z"},
		{"applied", "it is stamped too long after the closing to continue that delivery"},
		{"new delivery", "it starts at 2026-12-06T12:00:00Z, more than allowed-lateness 24h0m0s after the ID's previous delivery closed, and inherits nothing"},
		{"stale", "it belongs to an earlier delivery of the ID"},
		{"applied", "it follows CREATED at 2026-12-06T12:00:00Z by event time"},
		{"closed", "CANCELLED at 2026-12-07T12:00:00Z closes the delivery"},
		{"evicted", "it closed at 2026-12-07T12:00:00Z, and the partition's stream time, 2026-12-09T12:00:00Z, is more than allowed-lateness 24h0m0s past that; " +
			"the eviction watermark is 2026-12-07T12:00:00Z; its ending is remembered until stream time 2027-01-06T12:00:00Z"},
		{"forgotten", "its ending has expired: the endings now reach back to 2026-12-07T12:00:00Z"},
		{"late", "the order time 2026-12-06T12:00:00Z is not after 2026-12-07T12:00:00Z, up to which the endings of deliveries are not remembered"},
	}, stepsOf(x))
}

func TestAnExplanationNamesTheSequenceThatDecidesATie(t *testing.T) {
	x := audit.NewExplanation(counting.DefaultSettings(), decoder(t), "a")
	for offset, value := range []string{
		`{"delivery_id":"a","status":"ASSIGNED","occurred_at":"2026-11-30T12:00:00Z"}`,
		`{"delivery_id":"a","status":"CREATED","occurred_at":"2026-11-30T12:00:00Z","sequence":0}`,
	} {
		x.Record(int64(offset), &input.Record{Key: "a", Value: []byte(value), Timestamp: noon.UnixNano()}, false)
	}
	require.Equal(t, "it follows ASSIGNED at 2026-11-30T12:00:00Z by sequence 0, none", stepsOf(x)[1][1])
}

func TestAClosingFromBeforeTheWindowIsNotCalledLate(t *testing.T) {
	s := counting.DefaultSettings()
	x := audit.NewExplanation(s, decoder(t), "a")
	for offset, e := range []struct {
		id, status string
		at         time.Duration
	}{{"b", "CREATED", -48 * time.Hour}, {"b", "ASSIGNED", 0}, {"a", "DELIVERED", -30 * time.Hour}} {
		value := `{"delivery_id":"` + e.id + `","status":"` + e.status + `","occurred_at":"` + noon.Add(e.at).Format(time.RFC3339) + `"}`
		x.Record(int64(offset), &input.Record{Key: e.id, Value: []byte(value), Timestamp: noon.Add(max(e.at, -25*time.Hour)).UnixNano()}, false)
		if offset == 0 { // the record times span the lateness
			x.Record(0, &input.Record{Key: "c", Timestamp: noon.UnixNano()}, false)
		}
	}
	require.Equal(t, [][2]string{
		{"applied", "it is the first event of the delivery"},
		{"closed", "DELIVERED at 2026-11-29T06:00:00Z closes the delivery"},
	}, stepsOf(x)[:2])
	require.Equal(t, audit.Evicted, x.Steps[2].What)
}

// A row of the table that another position, or another program, has written is detected.
func TestExplanationsCompareWithTheTable(t *testing.T) {
	s := settings()
	x := audit.NewExplanation(s, decoder(t), "a")
	value := []byte(`{"delivery_id":"a","status":"CREATED","occurred_at":"2026-11-30T12:00:00Z","region":"seoul"}`)
	x.Record(0, &input.Record{Key: "a", Value: value, Timestamp: noon.UnixNano()}, false)
	at := &model.CheckpointRow{StreamTime: noon.UnixNano(), Watermark: model.None, FirstRecord: noon.UnixNano(), LastRecord: noon.UnixNano()}
	read := func(b []byte) *model.Row {
		r, err := stored.ReadRow(s.Lifecycle, b)
		require.NoError(t, err)
		return r
	}

	require.Empty(t, x.Compare(read(row(t, "CREATED", "seoul", 0)), at))
	require.Equal(t, "region is busan in the table but seoul according to the events", x.Compare(read(row(t, "CREATED", "busan", 0)), at))
	require.Equal(t, "status is ASSIGNED in the table but CREATED according to the events; timeline of CREATED is nothing in the table but "+
		"2026-11-30T12:00:00Z to 2026-11-30T12:00:00Z according to the events; timeline of ASSIGNED is 2026-11-30T12:00:00Z to 2026-11-30T12:00:00Z "+
		"in the table but nothing according to the events", x.Compare(read(row(t, "ASSIGNED", "seoul", 0)), at))
	require.Equal(t, "the table has no row, but the events produce one", x.Compare(nil, at))
	require.Equal(t, "the table has a row, but the events produce none",
		audit.NewExplanation(s, decoder(t), "a").Compare(read(row(t, "CREATED", "seoul", 0)), at))
}

func TestExplanationsFindARejectedRecordByItsHeader(t *testing.T) {
	p, err := input.ParseProfile([]byte("name: p\nevent: {delivery_id: $header.parcel, status: s, occurred_at: at}"))
	require.NoError(t, err)
	d, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	x := audit.NewExplanation(counting.DefaultSettings(), d, "a")
	for offset, value := range []string{`{"s":"CREATED"}`, `{`} {
		x.Record(int64(offset), &input.Record{Key: "order", Value: []byte(value), Timestamp: noon.UnixNano(), Headers: func() []input.Header {
			return []input.Header{{Key: "parcel", Value: []byte("a")}}
		}}, false)
	}
	require.Len(t, x.Steps, 2)
	require.Equal(t, []model.Reason{model.KeyMismatch, model.Unreadable}, []model.Reason{x.Steps[0].Reason, x.Steps[1].Reason})
}

func TestAnExplanationNamesOverruledStatusesAndInheritedValues(t *testing.T) {
	const (
		overruled = "the profile does not list this status, so the outcome before it overrules it until another listed status follows"
		inherits  = "inherits the previous delivery's region, because it is a return"
	)
	hours := map[string]int{"CREATED": 0, "DELIVERED": 1, "RATED": 2, "TIPPED": 48, "DELIVERING": 49, "RETURNING": 50}
	for _, c := range []struct {
		statuses []string
		want     string
	}{
		{[]string{"CREATED", "DELIVERED", "RATED"}, overruled},
		{[]string{"CREATED", "DELIVERED", "TIPPED"}, overruled},
		{[]string{"CREATED", "RATED", "DELIVERED"}, "this outcome overrules the later UNKNOWN at 2026-11-30T14:00:00Z, because the profile does not list that status"},
		{[]string{"CREATED", "DELIVERED", "RETURNING"}, "closed, and " + inherits},
		{[]string{"CREATED", "DELIVERED", "DELIVERING", "RETURNING"}, "; the delivery " + inherits},
	} {
		x := audit.NewExplanation(counting.DefaultSettings(), decoder(t), "a")
		for offset, status := range c.statuses {
			at, region := noon.Add(time.Duration(hours[status])*time.Hour), map[string]string{"CREATED": "seoul"}[status]
			value := `{"delivery_id":"a","status":"` + status + `","region":"` + region + `","occurred_at":"` + at.Format(time.RFC3339) + `"}`
			x.Record(int64(offset), &input.Record{Key: "a", Value: []byte(value), Timestamp: at.UnixNano()}, false)
		}
		require.Contains(t, fmt.Sprint(stepsOf(x)), c.want)
	}
}
