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
	"deliverystat/counting"
	"deliverystat/internal/testtier"
	"deliverystat/operations/setup/trial"
	"deliverystat/processors/simulator"
)

// order is a delivery whose promise and closing are known.
type order struct {
	created, picked, delivered time.Time
	from, to                   time.Time // the promised slot; both are midnights if a day was promised
	steps                      int
}

// promiseForm writes the promise of an order. name returns the same random name for the same number.
type promiseForm struct {
	days, zones bool // it promises days; in the zones of the customers
	write       func(o *order, name func(int) string) map[string]any
}

const slotLayout = "15:04"

var promiseForms = map[string]promiseForm{
	"a time":                  {write: func(o *order, name func(int) string) map[string]any { return map[string]any{name(0): o.to} }},
	"a number":                {write: func(o *order, name func(int) string) map[string]any { return map[string]any{name(0): o.to.UnixMilli()} }},
	"midnight in UTC":         {days: true, write: func(o *order, name func(int) string) map[string]any { return map[string]any{name(0): o.from} }},
	"midnight as a number":    {days: true, write: func(o *order, name func(int) string) map[string]any { return map[string]any{name(0): o.from.Unix()} }},
	"midnight with an offset": {days: true, zones: true, write: func(o *order, name func(int) string) map[string]any { return map[string]any{name(0): o.from} }},
	"local midnight": {days: true, zones: true, write: func(o *order, name func(int) string) map[string]any {
		return map[string]any{name(0): o.from.Format(time.DateTime)}
	}},
	"a local date": {days: true, zones: true, write: func(o *order, name func(int) string) map[string]any {
		return map[string]any{name(0): o.from.Format(time.DateOnly)}
	}},
	"a slot": {zones: true, write: func(o *order, name func(int) string) map[string]any {
		return map[string]any{name(0): o.from.Format("2006-01-02 15:04-") + o.to.Format(slotLayout)}
	}},
	"a date and a time": {write: func(o *order, name func(int) string) map[string]any {
		return map[string]any{name(0): o.to.Format(time.DateOnly), name(1): o.to.Format(slotLayout)}
	}},
	"a date and a slot": {zones: true, write: func(o *order, name func(int) string) map[string]any {
		return map[string]any{name(0): map[string]any{name(1): o.from.Format(time.DateOnly), name(2): o.from.Format("15:04-") + o.to.Format(slotLayout)}}
	}},
	"a window": {write: func(o *order, name func(int) string) map[string]any {
		return map[string]any{name(0): map[string]any{name(1): o.from, name(2): o.to}}
	}},
	"beside a shipping promise": {write: func(o *order, name func(int) string) map[string]any {
		return map[string]any{"promised_" + name(1): o.picked.Add(5 * time.Minute), name(0): o.to}
	}},
	"beside a later deadline": {write: func(o *order, name func(int) string) map[string]any {
		return map[string]any{name(1) + "_deadline": o.to.Add(3 * time.Hour), name(0): o.to}
	}},
	"the last of the stops": {write: func(o *order, name func(int) string) map[string]any {
		return map[string]any{name(1): []any{map[string]any{name(0): o.picked}, map[string]any{name(0): o.to}}}
	}},
}

// randomFeed returns the events of some orders, and how many of them were on time and late.
func randomFeed(r *rand.Rand, form promiseForm) (events []string, want string) {
	names := map[int]string{}
	if r.IntN(2) == 0 {
		names[0] = []string{"promised", "due", "deadline"}[r.IntN(3)]
	}
	name := func(i int) string {
		for len(names[i]) < 3 {
			names[i] += string("bcfgjkqvwxz"[r.IntN(11)]) + string("aiou"[r.IntN(4)]) + fmt.Sprint(i)
		}
		return names[i]
	}
	minutes := func(from, to int) time.Duration { return time.Duration(from+r.IntN(to-from)) * time.Minute }
	polled, lateShare, firstHour := r.IntN(3) == 0, 0.05+0.65*r.Float64(), []int{5, 12}[r.IntN(2)]
	onTime, late := 0, 0
	for d := range 20 + r.IntN(40) {
		zone := time.UTC
		if form.zones {
			zone = time.FixedZone("", []int{-8, -5, 9}[d%3]*3600)
		}
		o := order{created: time.Date(2026, 3, 10+r.IntN(3), firstHour, 0, 0, 0, zone).Add(minutes(0, 120)), steps: min(3, 1+r.IntN(12))}
		o.picked = o.created.Add(minutes(10, 30))
		o.from = o.created.Add(2 * time.Hour).Truncate(time.Hour)
		if o.to = o.from.Add(2 * time.Hour); form.days {
			o.from = time.Date(2026, 3, o.created.Day()+1+r.IntN(2), 0, 0, 0, 0, zone)
			o.to = o.from.AddDate(0, 0, 1)
		}
		isLate := r.Float64() < lateShare
		if o.delivered = o.to.Add(-minutes(1, 115)); isLate {
			o.delivered = o.to.Add(minutes(2, 90))
		}
		for step, at := range []time.Time{o.created, o.picked, o.delivered}[:o.steps] {
			e := form.write(&o, name)
			e["order_id"], e["status"], e["created_at"], e["updated_at"] = fmt.Sprint("O-", d), []string{"CREATED", "PICKED_UP", "DELIVERED"}[step], o.created, at
			if polled { // late enough for a step to be reported after the closing
				if e["updated_at"] = at.Add(55 * time.Minute); step == 2 {
					e[name(3)] = map[string]any{name(4): at}
				}
			}
			text, _ := json.Marshal(e) //nolint:errchkjson // it has only texts, numbers and times
			events = append(events, string(text))
		}
		if o.steps == 3 && isLate {
			late++
		} else if o.steps == 3 {
			onTime++
		}
	}
	r.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
	return events, fmt.Sprintf("on time: %d, late: %d", onTime, late)
}

// countWith counts events with a profile.
func countWith(t *testing.T, text string, events []string, change ...func(*counting.Settings)) string {
	t.Helper()
	p, err := input.ParseProfile([]byte(text))
	require.NoError(t, err, text)
	d, err := p.NewDecoder(input.FormatAuto)
	require.NoError(t, err)
	settings := counting.DefaultSettings()
	settings.Lifecycle = p.Lifecycle()
	for _, one := range change {
		one(settings)
	}
	counted := trial.New(settings)
	for _, event := range events {
		var out input.Decoded
		if d.AnyKey().Decode(new((&samples.Record{Value: []byte(event)}).AsWritten()), &out); out.Outcome == input.IsEvent {
			counted.Add(&out.Event)
		}
	}
	return counted.Counts()
}

// editsOfPromise returns the profile after each edit of promised_by that its questions name.
func editsOfPromise(profile string) (edited []string) {
	for _, m := range regexp.MustCompile(`(?m)^  # \? .*?(?:add|set) (promised_by: (?:\{.*?\}|\S+[^.\s]))`).FindAllStringSubmatch(profile, -1) {
		without := regexp.MustCompile(`(?m)^  promised_by: .*\n`).ReplaceAllString(profile, "")
		edited = append(edited, strings.Replace(without, "\nevent:\n", "\nevent:\n  "+m[1]+"\n", 1))
	}
	return edited
}

func TestTheOnTimeRateIsRightOrOneEditAway(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for name, form := range promiseForms {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for seed := range testtier.Seeds(t, 12) {
				events, want := randomFeed(rand.New(rand.NewPCG(seed, 69)), form)
				profile := propose(t, events)
				got := countWith(t, profile, events)
				require.Contains(t, profile, "#   "+got+"\n", "it prints what it counts")
				require.True(t, strings.HasSuffix(got, want) || slices.ContainsFunc(editsOfPromise(profile), func(edited string) bool {
					return strings.HasSuffix(countWith(t, edited, events), want)
				}), "seed %d: want %s\n%s\n%s", seed, want, profile, events[0])
			}
		})
	}
}

// promised returns eight deliveries that end after 60, 70, … minutes, and one that is live. In the members, +N is the time N minutes after the creation.
func promised(members string) (events []string) {
	start := time.Date(2026, 3, 24, 9, 0, 0, 0, time.UTC)
	for d := range 9 {
		at := func(minutes int) string {
			return start.Add(time.Duration(d+minutes) * time.Minute).Format(time.RFC3339)
		}
		more := regexp.MustCompile(`\+\d+`).ReplaceAllStringFunc(members, func(text string) string {
			minutes, _ := strconv.Atoi(text)
			return `"` + at(minutes) + `"`
		})
		for step, minutes := range []int{0, 20, 60 + 10*d}[:3-d/8] {
			events = append(events, fmt.Sprintf(`{"delivery_id":"D-%d","status":%q,"occurred_at":%q,%s}`, d, []string{"CREATED", "PICKED_UP", "DELIVERED"}[step], at(minutes), more))
		}
	}
	return events
}

func TestAPromiseIsChosenWhereNameAndEvidenceAgree(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for members, wants := range map[string][]string{ // those with a ? are all of the questions
		`"promised_by":+115`:                        {"no profile is needed", "on time: 6, late: 2"},
		`"promised_by":+65,"eta":+115`:              {"no profile is needed", "on time: 1, late: 7", "6 of 8 (75%) with eta"},
		`"promised_by":+30,"limit":+115`:            {"? Is promised_by the time", "? Is limit the promised time instead of promised_by? If so, set promised_by: limit"},
		`"promised_at":+115,"expires":+50000`:       {"\n  promised_by: promised_at", "8 of 8 (100%) with expires"},
		`"promised_at":+115,"eta":+105`:             {"\n  promised_by: promised_at"},
		`"promised_at":+115,"limit":+105`:           {"\n  promised_by: promised_at", "? Is limit the promised time instead of"},
		`"promised_at":+75`:                         {"on time: 2, late: 6", "? Is promised_at the time"},
		`"promised_packing":+15`:                    {"closed: DELIVERED 8\n", "? No delivery met promised_packing"},
		`"promised_packing":+15,"limit":+115`:       {"closed: DELIVERED 8\n", "? Is limit the time by which the customer was promised the delivery? If so, add promised_by: limit"},
		`"estimated_arrival":+115,"ordered":+0`:     {"no profile is needed", "0 of 8 (0%) with ordered", "add promised_by: estimated_arrival"},
		`"promised_at":+75,"cancel_deadline":+200`:  {"\n  promised_by: promised_at", "? Is promised_at the time", "? Is cancel_deadline the promised time instead of"},
		`"refund_deadline":+200`:                    {"? Is refund_deadline the time"},
		`"order_date":"2026-03-24"`:                 {"no profile is needed"},
		`"window":{"begin":+105,"finish":+115}`:     {"\n  promised_by: window.finish", "? Is window.begin the promised time instead of"},
		`"promised_date":"46105"`:                   {"? promised_date, such as \"46105\", is no date or time"},
		`"expires":+50000`:                          {"no profile is needed"},
		`"window":{"starts_at":+55,"ends_at":+115}`: {"\n  promised_by: window.ends_at", "window.starts_at is not mapped as starts_at, because work began before it in 9 of 9"},
		`"window":{"start":+15,"end":+115}`:         {"\n  promised_by: window.end", "\n  starts_at: window.start"},
	} {
		text, asked := propose(t, promised(members)), 0
		for _, want := range wants {
			require.Contains(t, text, want, members)
			asked += strings.Count(want[:1], "?")
		}
		require.Len(t, questionsOf(text), asked, text)
	}
}

func TestAPromiseInARecordOfItsOwn(t *testing.T) {
	t.Parallel()
	booked := func(status string) (events []string) {
		for _, event := range promised(`"type":"changed"`) {
			if events = append(events, event); strings.Contains(event, "CREATED") {
				events = append(events, strings.NewReplacer(`"status":"CREATED",`, status, `"changed"`, `"booked","due":"2026-03-24T11:00:00Z"`, ":00Z", ":05Z").Replace(event))
			}
		}
		return events
	}
	require.Contains(t, propose(t, booked("")), "? due may be a promised time, but cannot be read from a record without a status. Send it with the delivery's current status")
	require.Contains(t, propose(t, booked(`"status":"CREATED",`)), "on time: 6, late: 2", "as the message says")
}

func TestAClosingIsDatedByItsOwnField(t *testing.T) {
	t.Parallel()
	// The reports come 45 minutes late, so the first delivery is closed before its pickup is reported.
	var events []string
	for d, delivered := range []string{"09:40", "10:30", "10:50", "11:20"} {
		at, err := time.Parse("2006-01-02 15:04", "2026-03-24 "+delivered)
		require.NoError(t, err)
		event := func(status string, reported time.Time, more string) {
			events = append(events, fmt.Sprintf(`{"id":"D-%d","status":%q,"updated_at":%q,"promised_at":"2026-03-24T11:00:00Z"%s}`, d, status, reported.Format(time.RFC3339), more))
		}
		closing := fmt.Sprintf(`,"picked_up_at":"2026-03-24T09:15:00Z","delivered_at":%q`, at.Format(time.RFC3339))
		event("CREATED", at.Truncate(24*time.Hour).Add(9*time.Hour), `,"delivered_at":""`)
		event("PICKED_UP", at.Truncate(24*time.Hour).Add(10*time.Hour), "")
		if event("DELIVERED", at.Add(45*time.Minute), closing); d == 1 {
			event("RETURNED", at.Add(3*time.Hour), closing)
		}
	}
	text := propose(t, events)
	require.Contains(t, text, "live: none; closed: DELIVERED 3, RETURNED 1; of all arrivals, on time: 3, late: 1")
	require.Contains(t, text, "closed_at: {DELIVERED: delivered_at}")
	require.Empty(t, questionsOf(text), text)

	shifted := slices.Clone(events)
	for i, event := range events {
		shifted[i] = regexp.MustCompile(`("delivered_at":"[^"]+)Z`).ReplaceAllString(event, "$1+05:00")
	}
	require.Contains(t, propose(t, shifted), "? Is delivered_at the time at which a delivery became DELIVERED, and in the right time zone?")
}

func TestATimeOfDayThatCannotBeReadIsAskedAbout(t *testing.T) {
	t.Parallel()
	for _, members := range []string{`"promise":{"day":"2026-03-24","hour":11}`, `"promised_date":"2026-03-24T00:00:00Z","promised_slot":"MORNING"`} {
		require.Contains(t, propose(t, promised(members)), "? The promise lasts for its whole day.", members)
	}
}

// Nearly all orders of such an export have every step, and only the name of the estimate says that it is none.
func TestAnExportWithOneRowPerOrder(t *testing.T) {
	t.Parallel()
	file := "order_id,status,bought,handed_to_carrier,at_customer,estimated_arrival\n"
	for d := range 60 {
		day := func(n int, clock string) string { return fmt.Sprintf("2026-03-%02d %s", 1+d%9+n, clock) }
		status, steps := "delivered", day(1, "10:00:00")+","+day(3+d%4, "15:00:00")
		if d == 0 {
			status, steps = "created", ","
		} else if d < 4 {
			status, steps = "shipped", day(1, "10:00:00")+","
		}
		file += fmt.Sprintf("O-%d,%s,%s,%s,%s\n", d, status, day(0, "09:00:00"), steps, day(5, "00:00:00"))
	}
	text := proposeAgain(t, file, proposeForFile(t, file))
	require.Contains(t, text, "occurred_at: [at_customer, handed_to_carrier, bought]")
	require.Contains(t, text, "42 of 56 (75%) with {date: estimated_arrival}")
	require.Contains(t, text, "If so, add promised_by: {date: estimated_arrival}")
	require.Contains(t, text, "? Does midnight in estimated_arrival stand for the day that begins then? If it is the deadline itself, 28 of 56 are on time: then set promised_by: estimated_arrival")
}

func TestALateClosingWithoutAStepIsNoWaitAtAPickupPoint(t *testing.T) {
	t.Parallel()
	const event = `{"delivery_id":"#D","status":"#S","occurred_at":"#T","promised_by":"2026-03-24T#P:00Z"}`
	text := propose(t, linesOf(journeys(repeat(6, "CREATED/10:00 DELIVERED/10:00", repeat(4, "DELIVERED/08:00")...), event)))
	require.Contains(t, text, "on time: 6, late: 4")
	require.Empty(t, questionsOf(text), text)
}

func TestAWaitAtAPickupPointIsAskedAbout(t *testing.T) {
	t.Parallel()
	const event = `{"parcel_id":#D,"status":"#S","occurred_at":"#T","promised_by":"2026-03-24T09:25:00Z"}`
	events := linesOf(journeys(repeat(6, "created shipped delivered", repeat(4, "created shipped en_relais delivered")...), event))
	text := propose(t, events)
	require.Contains(t, text, "on time: 6, late: 4")
	require.Contains(t, text, "? 4 of 4 deliveries reached EN_RELAIS in time, and closed late.")
	kept := strings.Replace(text, "{name: EN_RELAIS", "{name: EN_RELAIS, terminal: true, successful: true, final: true", 1)
	require.Contains(t, countWith(t, kept, events), "on time: 10, late: 0")
}

// The simulator writes its times in several forms.
func TestSimulatedEventsRaiseNoQuestion(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for _, deliveries := range []int{60, 150, 500} {
		market, err := simulator.New(simulator.Options{
			Events: 600, Deliveries: deliveries, Seed: 1, Duplicates: 0.1, End: time.Date(2026, 3, 24, 9, 0, 0, 0, time.UTC),
			Schedules: simulator.Schedules{Promised: 0.8, Scheduled: 0.1},
		})
		require.NoError(t, err)
		var events []string
		for r, more := market.Next(); more; r, more = market.Next() {
			events = append(events, string(r.Value))
		}
		text := propose(t, events)
		require.Contains(t, text, "no profile is needed")
		require.Empty(t, questionsOf(text), text)
	}
}

func TestAPromiseThatComesWithTheClosing(t *testing.T) {
	t.Parallel()
	events := promised(`"promised_at":+115`)
	for i, event := range events {
		if !strings.Contains(event, "DELIVERED") {
			events[i] = regexp.MustCompile(`,"promised_at":"[^"]*"`).ReplaceAllString(event, "")
		}
	}
	text := propose(t, events)
	require.Contains(t, text, "on time: 6, late: 2")
	require.Empty(t, questionsOf(text), text)
}

// reportedLate returns deliveries whose closings are reported 45 minutes late. The first closes before its pickup is reported.
// In the closings, #C is their time.
func reportedLate(live, closing string) (events []string) {
	for d, minutes := range []int{40, 90, 110, 140} {
		start := time.Date(2026, 3, 24, 9, 0, 0, 0, time.UTC)
		event := func(status string, after int, more string) {
			events = append(events, fmt.Sprintf(`{"id":"D-%d","status":%q,"updated_at":%q%s}`, d, status, start.Add(time.Duration(after)*time.Minute).Format(time.RFC3339), more))
		}
		event("CREATED", 0, live)
		event("PICKED_UP", 60, "")
		event("DELIVERED", minutes+45, strings.ReplaceAll(closing, "#C", start.Add(time.Duration(minutes)*time.Minute).Format(time.RFC3339)))
	}
	return events
}

func TestAClosingTimeThatIsOnlyAskedAboutIsOneEditAway(t *testing.T) {
	t.Parallel()
	events := reportedLate(`,"stamp":"2026-03-24T08:00:00Z"`, `,"stamp":"#C","sent":1`)
	for i := range events {
		events[i] = strings.Replace(events[i], "{", `{"promised_at":"2026-03-24T11:00:00Z",`, 1)
	}
	text := propose(t, events)
	require.Contains(t, text, "on time: 1, late: 3")
	edit := regexp.MustCompile(`If so, add (closed_at: \{.*\})`).FindStringSubmatch(text)
	require.NotNil(t, edit, text)

	edited := strings.Replace(text, "\nevent:\n", "\nevent:\n  "+edit[1]+"\n", 1)
	require.Equal(t, "live: none; closed: DELIVERED 4; of all arrivals, on time: 3, late: 1", countWith(t, edited, events))
}

func TestAClosingTimeNeedsNoFinalStatus(t *testing.T) {
	t.Parallel()
	text := propose(t, reportedLate("", `,"delivered_at":"#C"`))
	require.Contains(t, text, "closed_at: {DELIVERED: delivered_at}")
	require.Contains(t, text, "live: none; closed: DELIVERED 4\n")
	p, err := input.ParseProfile([]byte(text))
	require.NoError(t, err)
	delivered, _ := p.Lifecycle().Lookup("DELIVERED")
	require.False(t, p.Lifecycle().Final(delivered))
}

func TestRecordsWithoutATimeAreJudgedByTheSampleAndNotByTheClock(t *testing.T) {
	t.Parallel()
	events := promised(`"type":"changed"`)
	for d := range 9 {
		events = append(events, fmt.Sprintf(`{"delivery_id":"D-%d","type":"booked","due":"2026-03-24T15:00:00Z"}`, d))
	}
	require.Contains(t, propose(t, events), "? due may be a promised time")
}

func TestAnyOffsetOfTheEventTimesIsTheZoneOfTheOthers(t *testing.T) {
	t.Parallel()
	for _, offset := range []string{"+09:00", "+0900", "+09"} {
		events := promised(`"promised_at":"2026-03-24 10:30:00"`)
		for i := range events {
			events[i] = strings.Replace(events[i], `Z"`, offset+`"`, 1)
		}
		require.Contains(t, propose(t, events), `zone: "$event"`, offset)
	}
}
