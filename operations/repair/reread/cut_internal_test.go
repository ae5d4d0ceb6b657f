package reread

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/countingtest"
	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors/processorstest"
)

// The properties of this file let retention cut the input and the source at every offset, and then run reread once. The
// recount is that of the reference model, from all records with the last profile.

const cutWorlds = 20

// The seeds of rare worlds.
const (
	opensWithRating = 1202916895322275840 // a reduced ending begins with an unlisted status
	gainsReturn     = 2212999779212853248 // the first run adds a return, which the earlier rules read differently
	readsTwice      = 1143012581263278087 // two profiles have read the duplicates of a closing, and the earlier one is lost
	regainsDelivery = 1823947807451512839 // a run restores a delivery that the reduced ending of a return has overwritten
)

func TestPropertyARunLeavesARightTableAlone(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	forEachCut(t, false, func(c *cutRun) {
		var wrong int64
		for id := range c.ids {
			d, _ := c.model.Delivery(id)
			if was := c.before[id]; !was.equals(c.recount[id]) || was.reduced && was.region != d.Dimensions[model.Region] {
				wrong++
			} else if c.replaced[id] && !was.reduced { // a run completes the endings of release 0.12.0
				c.fail(id, "the right delivery %s gets a replacement", id)
			}
		}
		if c.report.Corrected > wrong {
			c.fail(slices.Min(slices.Collect(maps.Keys(c.replaced))), "%d IDs are corrected, but %d were wrong: %v", c.report.Corrected, wrong, c.report.Examples)
		}
	})
}

func TestPropertyARunKeepsEveryRightSummary(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	forEachCut(t, true, func(c *cutRun) {
		for id := range c.ids {
			for _, line := range c.before[id].report {
				if slices.Contains(c.recount[id].report, line) && !slices.Contains(c.after[id].report, line) {
					c.fail(id, "the right summary of %s is gone:\n was %v\nnow %v", id, line, c.after[id].report)
				}
			}
		}
	})
}

func TestPropertyARunCorrectsWhatKafkaRetains(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	forEachCut(t, true, func(c *cutRun) {
		for id := range c.ids {
			want, got := c.recount[id], c.after[id]
			if c.hasLostAMisreadStep(id) {
				continue
			}
			var from int64
			for _, d := range c.model.Report(id) {
				line := processorstest.LineOf(&c.model.Rules, d)
				if inherits := line.Outcome == "RETURNED" && d.Timeline[0].Status != c.settings.Lifecycle.First(); !inherits {
					from = d.OpenedAt
				}
				if c.showsAllOf(id, from, d.LastAt) && !slices.Contains(got.report, line) {
					c.fail(id, "a retained delivery of %s is wrong:\nwant %v\n got %v", id, line, got.report)
				}
			}
			d, _ := c.model.Delivery(id)
			if want.status != got.status && want.status != "" && c.retains(id, d.OccurredAt, d.OccurredAt) {
				c.fail(id, "%s is %q, want %q", id, got.status, want.status)
			}
			if len(want.report) == 0 && want.status == "" && c.retains(id, 0, never) && !got.equals(want) {
				c.fail(id, "%s has no event, but %+v", id, got)
			}
		}
	})
}

const never = 1<<63 - 1

// outcome is what users see of a delivery ID.
type outcome struct {
	report       []processorstest.Line
	status, live string // of a live delivery, and its other fields
	region       string // of the row or the ending
	reduced      bool
	knownFrom    int64 // the opening of the oldest delivery that the table has
}

func (o outcome) equals(other outcome) bool {
	return slices.Equal(o.report, other.report) && o.status == other.status && o.live == other.live
}

// cutRun is a world after one run.
type cutRun struct {
	*world
	model                  *referencemodel.Unbounded
	recount, before, after map[string]outcome
	replaced               map[string]bool
	report                 *Report
}

// forEachCut checks one run for each cut of the input and for each cut of the source. The cut of the other topic is random.
func forEachCut(t *testing.T, changesProfile bool, check func(*cutRun)) {
	t.Helper()
	for _, seed := range slices.AppendSeq([]uint64{opensWithRating, gainsReturn, readsTwice, regainsDelivery}, testtier.Seeds(t, cutWorlds)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			whole, cuts := newCompany(t, seed, changesProfile), rand.New(rand.NewPCG(seed, 1))
			inputs, sources := len(whole.input), len(whole.arrived)
			run := func(input, source int) {
				w := newCompany(t, seed, changesProfile)
				w.inputStart, w.sourceStart = input, source
				w.rt.Logf("the input begins at offset %d, and the source at %d", input, source)
				check(w.runOnce())
			}
			for cut := range inputs + 1 {
				run(cut, cuts.IntN(2)*cuts.IntN(sources+1))
			}
			for cut := 1; cut <= sources && !whole.direct; cut++ {
				run(cuts.IntN(2)*cuts.IntN(inputs+1), cut)
			}
		})
	}
}

// caseT prints the log of a case only if the case fails.
type caseT struct {
	testing.TB
	log string
}

func (c *caseT) Logf(format string, args ...any) { c.log += fmt.Sprintf(format+"\n", args...) }

func (c *caseT) Errorf(format string, args ...any) {
	c.TB.Errorf("%s%s", c.log, fmt.Sprintf(format, args...))
}

func (c *caseT) Fatalf(format string, args ...any) {
	c.Errorf(format, args...)
	c.FailNow()
}

// newCompany returns a table that has counted a few IDs, each with several deliveries. Release 0.12.0 may have written its
// older endings. If changesProfile is true, it has done so with its counting rules, and the profile may have been wrong at first.
func newCompany(t *testing.T, seed uint64, changesProfile bool) *world {
	t.Helper()
	w := &world{Rand: rand.New(rand.NewPCG(seed, 171)), t: t, rt: &caseT{TB: t}, ids: map[string]bool{}}
	w.direct = w.IntN(2) == 0
	start := time.Date(2025, 11, 1, 0, 0, 0, 0, time.UTC)
	for i := range 3 {
		at := start.Add(time.Duration(w.IntN(48))*time.Hour + time.Duration(i)*time.Second)
		for use := range 1 + w.IntN(3) {
			at = w.trip(fmt.Sprint("P", i), fmt.Sprint("O", i, use), at).Add(time.Duration(oneOf(w, 2, 2, 5, 5, 5, 33)) * 24 * time.Hour)
		}
	}
	slices.SortStableFunc(w.pending, func(a, b sourceRecord) int { return a.Timestamp.Compare(b.Timestamp) })
	w.choices = choices{
		id: "parcel", region: "to", zone: "UTC", order: counting.ByEventTime, promise: ", promised_by: due",
		marks: oneOf(w, "", "protect: {DELIVERED: 6h}"),
	}
	w.choices = w.withCourierFrom("rider")
	right := w.choices
	if changesProfile && w.IntN(3) > 0 {
		w.choices = w.mistaken()
	}
	upgradeAt, changeAt := w.IntN(2)*w.IntN(len(w.pending)+8), w.IntN(len(w.pending)+8)
	if changesProfile && upgradeAt > 0 {
		w.lacks = counting.OverruledEvents | counting.InheritingReturns
	}
	w.configure(w.choices)
	w.rt.Logf("the first %d records are counted by release 0.12.0", upgradeAt)
	for i := range len(w.pending) + 8 {
		if w.arrive(1); i < upgradeAt {
			w.reduceEndings()
		} else if w.lacks != 0 {
			w.lacks = 0
			w.configure(w.choices)
		}
		if i == changeAt {
			w.configure(right)
		}
	}
	w.tick(time.Duration(oneOf(w, 0, 2)) * 24 * time.Hour)
	return w
}

// withCourierFrom returns the choices with a path for the courier. Only sources map attributes, so the input has it as its service.
func (w *world) withCourierFrom(path string) choices {
	c := w.choices
	if c.fields = ", order_id: order"; w.direct {
		c.fields += ", service: " + path
	} else {
		c.attributes = "attributes: {courier: " + path + "}"
	}
	return c
}

// mistaken returns the choices with one mistake.
func (w *world) mistaken() choices {
	c := w.choices
	mistakes := []func(){
		func() { c.region = "depot" },
		func() { c.promise = "" },
		func() { c = w.withCourierFrom(oneOf(w, "nowhere", "signed_by")) },
		func() { c.zone = "Asia/Seoul" },
		func() { c.filter = ", except: {kind: [test]}" },
		func() { c.hub = ", terminal: true" },
		func() { c.final, c.marks = ", final: true", "" },
		func() { c.marks = oneOf(w, "", "protect: {DELIVERED: 6h}") },
	}
	oneOf(w, mistakes...)()
	return c
}

// trip adds the records of one delivery, and returns the time of its last event. Some records are late, or are sent again.
// Each value is on only some events. signed_by and depot often equal the right values, so a wrong profile can be right by chance.
func (w *world) trip(parcel, order string, at time.Time) time.Time {
	states := slices.Concat([]string{"CREATED", "PICKED_UP"}, oneOf(w, nil, nil, []string{"AT_HUB"}, []string{"FAILED", "PICKED_UP"}),
		oneOf(w, nil, []string{"CANCELLED"}, []string{"DELIVERED"}, []string{"DELIVERED"}, []string{"DELIVERED", "AT_HUB"}, []string{"DELIVERED", "DELIVERED"},
			[]string{"DELIVERED", "RATED"}, []string{"DELIVERED", "RETURNED"}))
	region, courier := oneOf(w, "north", "south"), oneOf(w, "Kim", "Lee")
	for n, state := range states {
		at = at.Add(oneOf(w, time.Hour, time.Hour, 3*time.Hour, 30*time.Hour))
		var fields string
		switch {
		case n == 0:
			fields = fmt.Sprintf(`,"order":%q,"to":%q,"due":%q`, order, region, at.Add(9*time.Hour).Format(time.RFC3339))
		case state == "PICKED_UP":
			fields = fmt.Sprintf(`,"rider":%q`, oneOf(w, courier, courier, "Park"))
		case state == "AT_HUB":
			fields = oneOf(w, "", `,"rider":"depot"`, `,"to":"hub"`)
		default:
			fields = fmt.Sprintf(`,"signed_by":%q,"depot":%q`, courier, oneOf(w, region, "east"))
		}
		r := sourceRecord{event: len(w.pending), Record: kafka.Record{Key: []byte(parcel), Timestamp: at.Add(w.delay())}}
		r.Value = fmt.Appendf(nil, `{"parcel":%q,"state":%q,"at":%q,"kind":%q%s}`, parcel, state, at.Format(time.DateTime), oneOf(w, "real", "real", "real", "test"), fields)
		if w.pending = append(w.pending, r); w.IntN(6) == 0 {
			r.Timestamp = r.Timestamp.Add(oneOf(w, time.Hour, 96*time.Hour))
			w.pending = append(w.pending, r)
		}
	}
	return at
}

func (w *world) delay() time.Duration {
	return time.Duration(oneOf(w, 0, 0, 0, 0, 0, 2, 5, 60)) * time.Hour
}

// tick moves stream time to some time after the last record, with an event of another ID.
func (w *world) tick(after time.Duration) {
	at := w.arrived[len(w.arrived)-1].Timestamp.Add(after)
	w.pending = append(w.pending, sourceRecord{Record: kafka.Record{
		Key: []byte("clock"), Timestamp: at, Value: fmt.Appendf(nil, `{"parcel":"clock","state":"CREATED","at":%q}`, at.Format(time.DateTime)),
	}})
	w.arrive(1)
}

// reduceEndings gives all endings the form of release 0.12.0, which has also kept only the last delivery of an ID.
func (w *world) reduceEndings() {
	endings := w.table.StoredEndings()
	for key, ending := range endings {
		if ending != nil {
			endings[key] = countingtest.Overwritten(w.log.Settings, ending)
		}
	}
}

// runOnce recounts all records, and runs reread on the retained ones. A second run must find nothing to do.
func (w *world) runOnce() *cutRun {
	s := w.settings
	c := &cutRun{world: w, replaced: map[string]bool{}, recount: map[string]outcome{}, model: referencemodel.NewUnbounded(referencemodel.Rules{
		Lifecycle: s.Lifecycle, Lateness: s.Lateness, AbandonAfter: s.AbandonAfter, MaxFuture: s.MaxFuture, RememberEndings: s.RememberEndings,
	})}
	for i := range w.arrived {
		if e := w.eventOf(&w.arrived[i], w.source); e != nil {
			c.model.Add(0, referencemodel.Entry{Timestamp: w.arrived[i].Timestamp.UnixNano(), Event: e})
			w.ids[e.DeliveryID] = true
		}
	}
	for id := range w.ids {
		c.recount[id] = c.recounted(id)
	}
	c.before = w.outcomes()
	begin := func() *run {
		r := w.newRun(time.Time{})
		r.Overrides = append(r.Overrides, guardIgnored, guardField, guardShifted)
		w.read(r, w.retained())
		return r
	}
	first := begin()
	for _, m := range first.batch.Pending {
		c.replaced[fmt.Sprintf("%s", m.Key)] = true
	}
	w.finish(first, completed)
	if c.report = first.report; len(c.replaced) > 0 || c.report.StaleSummaries > 0 {
		for _, m := range begin().batch.Pending { // it no longer knows that the profile has changed
			w.fail(fmt.Sprintf("%s", m.Key), "a second run writes a replacement: %s", m.Value)
		}
	}
	c.after = w.outcomes()
	return c
}

// eventOf returns the event of a record under a profile, or nil.
func (w *world) eventOf(r *sourceRecord, profile *input.Decoder) *model.Event {
	var d input.Decoded
	if profile.Decode(table.Record(&r.Record), &d); d.Outcome != input.IsEvent {
		return nil
	}
	return &d.Event
}

func (c *cutRun) recounted(id string) (o outcome) {
	for _, d := range c.model.Report(id) {
		o.report = append(o.report, processorstest.LineOf(&c.model.Rules, d))
	}
	if d, exists := c.model.Delivery(id); exists && !d.Closed {
		o.status = c.settings.Lifecycle.Name(d.Status)
		o.live = fmt.Sprint(d.Since, d.Timeline, d.Dimensions, d.ScheduleTimes, c.model.Attributes(id).Map())
	}
	return o
}

func (w *world) outcomes() map[string]outcome {
	all := map[string]outcome{}
	for _, id := range slices.Sorted(maps.Keys(w.ids)) {
		o, row := outcome{report: processorstest.Lines(w.summaries[id], w.settings.Lateness)}, w.table.Row(id)
		if known := cmp.Or(row, w.table.Ending(id)); known != nil {
			o.reduced, o.region = known.PartialUntil != 0, known.Dimensions[model.Region].Value
			o.knownFrom = w.settings.Deliveries(known)[0].OpenedAt()
		}
		if row != nil && !w.settings.RowState(row, w.table.StreamTime()).Closed {
			var values [model.NumDimensions]string
			for a := range values {
				values[a] = row.Dimensions[a].Value
			}
			o.status = w.settings.Lifecycle.Name(row.Latest.Status)
			o.live = fmt.Sprint(row.StatusSince(), row.Timeline, values, row.Schedule.Times(), row.CurrentAttributes().Map())
		}
		all[id] = o
	}
	return all
}

// isLost reports whether the source or the input has lost a record.
func (w *world) isLost(r *sourceRecord) bool {
	return r.inputEnd > 0 && r.inputEnd <= w.inputStart || !w.direct && r.Offset < int64(w.sourceStart)
}

// retains reports whether both topics have all records of an ID with an event time in a range.
func (c *cutRun) retains(id string, from, to int64) bool {
	return !slices.ContainsFunc(c.arrived, func(r sourceRecord) bool {
		e := c.eventOf(&r, c.source)
		return string(r.Key) == id && c.isLost(&r) && (e == nil || from <= e.OccurredAt && e.OccurredAt <= to)
	})
}

// showsAllOf reports whether the topics have all records of a delivery, and the table remembers its time. A reduced ending
// does not show which events it had, so only a delivery that has begun after the first retained record is known to be whole.
// If that ending has overwritten the delivery, any deleted record may have been its beginning.
func (c *cutRun) showsAllOf(id string, openedAt, lastAt int64) bool {
	beginsAfterCut := !slices.ContainsFunc(c.arrived[1:], func(r sourceRecord) bool {
		return c.isLost(&c.arrived[r.Offset-1]) && r.Timestamp.Add(c.settings.MaxFuture).UnixNano() >= openedAt
	})
	if openedAt < c.before[id].knownFrom {
		openedAt, beginsAfterCut = min(openedAt, c.model.Report(id)[0].OpenedAt), c.inputStart == 0 && (c.direct || c.sourceStart == 0)
	}
	return c.retains(id, openedAt, lastAt) && openedAt > c.table.StreamTime().Reach && (beginsAfterCut || !c.before[id].reduced)
}

// hasLostAMisreadStep reports whether the first profile has read a lost record of an ID with another status or time, or
// has ignored it. Nothing can then tell where its deliveries begin and end.
func (c *cutRun) hasLostAMisreadStep(id string) bool {
	step := func(r *sourceRecord, profile *input.Decoder) string {
		if e := c.eventOf(r, profile); e != nil {
			return fmt.Sprint(e.OccurredAt, profile.Lifecycle().Name(e.Status))
		}
		return ""
	}
	return slices.ContainsFunc(c.arrived, func(r sourceRecord) bool {
		return string(r.Key) == id && c.isLost(&r) && step(&r, r.profile) != step(&r, c.source)
	})
}
