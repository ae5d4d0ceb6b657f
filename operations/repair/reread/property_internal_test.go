package reread

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs"
	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/health/warnings"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/operations/repair/corrections"
	"deliverystat/processors"
	"deliverystat/processors/records"
)

// The oracle is a table that has had the last settings from the start, and has never seen a replacement. The table
// under test is the real first stage, and the run is the real one between its requests to Kafka.
//
// The counted deliveries must be exact, or a warning must stay. In either case, what Kafka has lost must keep its old reading.
// No producer changes, so no guard may refuse a run, unless the whole last day is ignored or has no region.
func TestPropertyRereadGivesWhatTheNewSettingsWouldHaveFromTheStart(t *testing.T) {
	testtier.Check(t, func(rt *rapid.T) {
		newWorld(t, rt, rapid.Uint64().Draw(rt, "seed")).changeAndReread()
	})
}

func TestRareWorldsOfThatProperty(t *testing.T) {
	testtier.Slow(t)
	for name, seed := range map[string]uint64{
		"an event ends the overruling of a misread attribute during the run": 0x228,
		"a lost record would now belong to another ID":                       0x8da425ecf4,
		"earlier settings would have evicted a row between two runs":         0x28c1f00987,
		"a final status joins two deliveries just after the cut":             0xa9f1,
		"a narrower filter ignores the first three records":                  0xa56,
	} {
		t.Run(name, func(t *testing.T) { newWorld(t, &caseT{TB: t}, seed).changeAndReread() })
	}
}

func (w *world) changeAndReread() {
	w.arrive(len(w.pending) * 7 / 10)
	w.expire()
	for range 1 + w.IntN(3) {
		w.change()
		w.arrive(w.IntN(20))
		switch w.IntN(5) {
		case 0: // the user changes it again first
		case 1:
			w.finish(w.begin(), killed)
		case 2:
			w.finish(w.begin(), rejected)
		case 3:
			first, second := w.begin(), w.begin()
			w.finish(first, completed)
			w.finish(second, completed)
		default:
			w.finish(w.begin(), completed)
		}
	}

	position, hadRow := len(w.input), maps.Collect(w.table.Rows())
	w.finish(w.begin(), completed)

	w.requireFresh()
	w.requireExactOrWarned()
	w.requireFreshValues()
	for _, m := range w.begin().batch.Pending {
		id := fmt.Sprintf("%s", m.Key)
		// An ending does not say under which settings its last summary was written, so one run repeats that summary.
		// It has also forgotten the earlier deliveries of its ID, so their events look new if Kafka has lost the closing.
		repeatsSummary := strings.HasSuffix(fmt.Sprintf("%s", m.Value), `"summarize":true}`)
		if hadRow[id] != nil && w.table.Row(id) == nil && (repeatsSummary || w.inputStart > 0) {
			continue
		}
		// A row does not say that either, so one run repeats the summary of a delivery that was abandoned since the last.
		if row := w.table.Row(id); repeatsSummary && row != nil && hadRow[id] != nil && row.Summarized != hadRow[id].Summarized {
			continue
		}
		// An event that has met an ending meanwhile has left less in the table than the next run knows of it.
		if !slices.ContainsFunc(w.input[position:], func(r *kafka.Record) bool { return string(r.Key) == id && !replacement.Is(r.Value) }) {
			w.fail(id, "a second run writes a replacement: %s\n%+v\n%+v", m.Value, w.table.Row(id), w.table.Ending(id))
		}
	}
	w.arrive(len(w.pending))
	w.requireFresh()
}

// choices are the settings that a user may get wrong.
type choices struct {
	id, region, promise, zone, filter string
	aliases, hub, final, attributes   string
	fields, marks                     string
	skew                              time.Duration
	order                             counting.Order
}

func (c choices) profile() string {
	return fmt.Sprintf(`name: p
event: {delivery_id: %s, status: state, occurred_at: at, sequence: n, region: %s, zone: %s%s%s%s}
lifecycle: [{name: CREATED}, {name: PICKED_UP}, {name: AT_HUB%s}, {name: DELIVERED, terminal: true%s}, {name: FAILED, terminal: true}, {name: CANCELLED, terminal: true}, {name: RETURNED, terminal: true}]
aliases: {sent: PICKED_UP%s}
%s
%s`, c.id, c.region, c.zone, c.promise, c.filter, c.fields, c.hub, c.final, c.aliases, c.attributes, c.marks)
}

// parsed holds what a world derives from the text of a profile. Parsing would take half of the time of a small world.
var parsed sync.Map

func once[T any](key string, derive func() T) T {
	value, known := parsed.Load(key)
	if !known {
		value, _ = parsed.LoadOrStore(key, derive())
	}
	return value.(T)
}

// sourceRecord is what a producer sends, or an operator.
type sourceRecord struct {
	kafka.Record
	event      int  // the same in its duplicates
	correction bool // it is sent to the input

	profile  *input.Decoder // with which it has arrived
	reading  uint64         // the hash of its event under that profile
	inputEnd int            // the offset after its copy in the input, or 0
}

type world struct {
	*rand.Rand
	t      testing.TB
	rt     rapid.TB
	direct bool // the producers write to the input

	lacks     counting.AddedRules // of the next settings
	choices   choices
	settings  *counting.Settings
	decoder   *input.Decoder // of the input
	source    *input.Decoder
	first     *input.Decoder // of the source, before any change
	log       counting.SettingsLog
	table     *processors.Replay
	summaries map[string][]codecs.Summary // that the table has published

	pending, arrived        []sourceRecord
	input                   []*kafka.Record
	oracleInput             []*kafka.Record // of the last oracle
	sourceStart, inputStart int
	ids                     map[string]bool

	incidents   []model.Incident // of profile_changed
	inDoubt     bool             // a run has left that warning
	undecided   bool             // a run has reported summaries that it has left
	lastIgnored int64
}

func oneOf[T any](w *world, values ...T) T { return values[w.IntN(len(values))] }

func newWorld(t *testing.T, rt rapid.TB, seed uint64) *world {
	t.Helper()
	w := &world{Rand: rand.New(rand.NewPCG(seed, 65)), t: t, rt: rt, ids: map[string]bool{}}
	w.direct = w.IntN(4) == 0
	start := time.Date(2025, 11, 1, 0, 0, 0, 0, time.UTC) // hashes break ties, so a seed needs fixed times
	for i := range 30 {
		w.story(fmt.Sprint("P", i), fmt.Sprint("O", i/2), start.Add(time.Duration(w.IntN(12*24))*time.Hour+time.Duration(i)*time.Minute))
	}
	slices.SortStableFunc(w.pending, func(a, b sourceRecord) int { return a.Timestamp.Compare(b.Timestamp) })
	w.choices = choices{id: "parcel", region: "to", zone: "UTC", order: counting.ByEventTime}
	w.configure(w.changed())
	w.first = w.source
	return w
}

// story adds the records of a parcel: its events with repeats, equal times, a settlement or a reuse of its ID, and corrections.
func (w *world) story(parcel, order string, at time.Time) {
	states := slices.Concat([]string{"CREATED"}, oneOf(w, nil, []string{"sent"}, []string{"PICKED_UP", "AT_HUB", "PICKED_UP", "PICKED_UP"}),
		oneOf(w, nil, []string{"AT_HUB"}, []string{"DELIVERED"}, []string{"CANCELLED"}, []string{"DELIVERED", "PICKED_UP"}, []string{"DELIVERED", "SETTLED"}, []string{"DELIVERED", "CREATED"}))
	for n, state := range states {
		if at = at.Add(oneOf(w, 0, time.Hour, 5*time.Hour)); n > 0 && states[n-1] == "DELIVERED" {
			at = at.Add(oneOf(w, time.Hour, 72*time.Hour))
		} else if n > 0 && states[n-1] == "AT_HUB" { // at a tie with a higher status, since depends on the order of arrival
			at = at.Add(time.Hour)
		}
		r := sourceRecord{event: len(w.pending), Record: kafka.Record{Key: []byte(parcel), Timestamp: at.Add(time.Duration(w.IntN(300)) * time.Minute)}}
		r.Value = fmt.Appendf(nil, `{"parcel":%q,"order":%q,"state":%q,"at":%q,"n":%d,"kind":%q,"depot":%q,"to":%q,"due":%q}`, parcel, order, state, at.UTC().Format(time.DateTime),
			at.Unix()+int64(n), oneOf(w, "real", "real", "real", "test"), oneOf(w, "north", "east"), oneOf(w, "south", "west", ""), at.Add(oneOf(w, time.Hour, 9*time.Hour)).UTC().Format(time.RFC3339))
		if w.pending = append(w.pending, r); w.IntN(6) == 0 {
			r.Timestamp = r.Timestamp.Add(time.Hour)
			w.pending = append(w.pending, r)
		}
	}
	if w.IntN(5) == 0 {
		at = at.Add(time.Duration(360+w.IntN(600))*time.Minute + time.Second) // after all its records have arrived
		w.pending = append(w.pending, sourceRecord{event: len(w.pending), correction: true, Record: kafka.Record{Key: []byte(parcel), Timestamp: at, Value: fmt.Appendf(nil,
			`{"deliverystat_correction":{"kind":%q,"by":"desk","reason":"test","as_of":%[2]q},"delivery_id":%q,"status":"CANCELLED","occurred_at":%[2]q,"sequence":%[4]d}`,
			oneOf(w, "close", "import", "remove"), at.UTC().Format(time.RFC3339), parcel, at.Unix())}})
	}
}

// changed returns the choices with about two others.
func (w *world) changed() choices {
	c := w.choices
	edits := []func(){
		func() { c.region = oneOf(w, "to", "depot") },
		func() { c.promise = oneOf(w, "", ", promised_by: due") },
		func() { c.zone = oneOf(w, "UTC", "Asia/Seoul") },
		func() { c.filter = oneOf(w, "", ", except: {kind: [test]}") },
		func() { c.aliases = oneOf(w, "", ", SETTLED: DELIVERED", ", SETTLED: AT_HUB") },
		func() { c.hub = oneOf(w, "", ", terminal: true") },
		func() { c.final = oneOf(w, "", ", final: true") },
		func() { c.skew = oneOf(w, 0, 2*time.Hour) },
		func() { c.order = oneOf(w, counting.ByEventTime, counting.BySequence) },
		func() { c.id = oneOf(w, "parcel", "order") },
	}
	switch {
	case w.inputStart > 0: // rows keep too little to undo the others without the events
		edits = edits[:1]
	case w.direct: // the records are keyed by parcel
		edits = edits[:len(edits)-1]
	}
	for range 4 {
		oneOf(w, edits...)()
	}
	if !w.direct {
		c.attributes = oneOf(w, c.attributes, "", "attributes: {courier: to}", "attributes: {courier: depot}", "attributes: {courier: to, van: kind}")
	}
	// Times in two zones contradict the sequences, and then even the oracle depends on when it has evicted a row.
	if w.sourceStart > 0 && w.inputStart == 0 {
		c.order = counting.ByEventTime
	}
	return c
}

func (w *world) change() { w.configure(w.changed()) }

// configure restarts the deployment with other choices.
func (w *world) configure(c choices) {
	w.rt.Logf("at input offset %d: %+v", len(w.input), c)
	p := once(c.profile(), func() *input.Profile {
		p, err := input.ParseProfile([]byte(c.profile()))
		require.NoError(w.rt, err)
		return p
	})
	var err error
	formerSource := w.source
	w.source, err = p.NewSourceDecoder(input.FormatAuto, p.Lifecycle())
	require.NoError(w.rt, err)
	w.source = w.source.AnyKey()
	if w.decoder, err = input.NewDecoder(input.FormatAuto, p.Lifecycle()); w.direct {
		w.decoder, err = p.NewDecoder(input.FormatAuto)
	}
	require.NoError(w.rt, err)
	former, s := w.settings, counting.DefaultSettings()
	s.Lifecycle, s.TerminalSkew, s.OrderBy, s.Dimensions = p.Lifecycle(), c.skew, c.order, []model.Dimension{model.Region}
	s.Lacks = w.lacks
	s.SetDecoder(w.decoder)
	if former != nil && !w.direct && formerSource.Reading() != w.source.Reading() {
		w.warn("orders")
	}
	switch w.choices, w.settings = c, s; {
	case former == nil:
		w.startTable()
	case former.Hash() != s.Hash():
		if w.switchTable(); former.Lacks == s.Lacks { // an upgrade raises no warning
			w.warn("")
		}
	}
}

func (w *world) startTable() {
	w.table = processors.NewReplay(w.settings)
	w.log = once(fmt.Sprint(w.settings.Values(), w.decoder.Reading()), func() counting.SettingsLog {
		return counting.NewSettingsLog(w.storedSettings(), w.decoder)
	})
	w.summaries = map[string][]codecs.Summary{}
	w.table.OnSummary = func(id string, value []byte) {
		var s codecs.Summary
		require.NoError(w.rt, codecs.ReadSummary(value, &s))
		w.summaries[id] = append(w.summaries[id], s)
	}
}

// switchTable gives the table the current settings.
func (w *world) switchTable() {
	w.log = w.log.Change(w.log.Last().Number+1, w.storedSettings(), w.decoder, w.table.StreamTime())
	w.log.Begin(int64(len(w.input)))
	w.table.Switch(w.settings)
}

func (w *world) storedSettings() *counting.Settings {
	rules, err := counting.ParseSettings(w.settings.Values(), w.settings.Lifecycle)
	require.NoError(w.rt, err)
	return rules
}

// warn records that the profile of a source has changed, or the settings of the table.
func (w *world) warn(source string) {
	w.incidents = slices.DeleteFunc(w.incidents, func(in model.Incident) bool { return in.Source == source })
	w.incidents = append(w.incidents, model.Incident{Cause: warnings.CauseProfileChanged, Source: source, To: int64(len(w.input))})
}

// expire lets retention delete the oldest records of the source, and perhaps some of their copies in the input.
func (w *world) expire() {
	if w.direct || w.IntN(2) == 0 {
		return
	}
	w.sourceStart = w.IntN(len(w.arrived))
	if w.IntN(3) > 0 {
		return
	}
	codec := replacement.NewCodec(w.settings.Lifecycle)
	// Events at one time are retracted together, so they must not lie on both sides of the input's start.
	for w.inputStart = w.IntN(len(w.input)); w.inputStart > 0; w.inputStart-- {
		times := map[string]bool{}
		if !slices.ContainsFunc(w.input, func(r *kafka.Record) bool {
			e, _ := codec.DecodeEvent(r.Value)
			key, retained := fmt.Sprint(e.DeliveryID, e.OccurredAt), r.Offset >= int64(w.inputStart)
			times[key] = times[key] || !retained
			return retained && times[key]
		}) {
			break
		}
	}
	for _, r := range w.input[:w.inputStart] {
		if o := firstOrigin(r); o.topic == "orders" {
			w.sourceStart = max(w.sourceStart, int(o.offset)+1)
		}
	}
}

// republished returns what a record becomes in the input, if anything.
func (w *world) republished(r *sourceRecord, source *input.Decoder) *kafka.Record {
	if w.direct || r.correction {
		return &kafka.Record{Key: r.Key, Value: r.Value, Timestamp: r.Timestamp}
	}
	var d input.Decoded
	if source.Decode(table.Record(&r.Record), &d); d.Outcome != input.IsEvent {
		return nil
	}
	return &kafka.Record{Key: []byte(d.Event.DeliveryID), Value: input.EncodeNative(&d.Event, source.Lifecycle()), Timestamp: r.Timestamp, Headers: []*kafka.Header{
		{Key: []byte(records.HeaderSourceTopic), Value: []byte("orders")},
		{Key: []byte(records.HeaderSourcePartition), Value: []byte("0")},
		{Key: []byte(records.HeaderSourceOffset), Value: strconv.AppendInt(nil, r.Offset, 10)},
	}}
}

func (w *world) arrive(n int) {
	n = min(n, len(w.pending))
	for _, r := range w.pending[:n] {
		r.Topic, r.Offset = "orders", int64(len(w.arrived))
		if !w.direct {
			var d input.Decoded
			w.source.Decode(table.Record(&r.Record), &d)
			r.reading = d.Event.Hash
		}
		if record := w.republished(&r, w.source); record != nil {
			w.produce(record, true)
			r.inputEnd = len(w.input)
		} else {
			w.lastIgnored = r.Timestamp.UnixMilli()
		}
		r.profile = w.source
		w.arrived = append(w.arrived, r)
	}
	w.pending = w.pending[n:]
}

func (w *world) produce(r *kafka.Record, accepted bool) {
	r.Topic, r.Offset = "events", int64(len(w.input))
	w.input, w.ids[string(r.Key)] = append(w.input, r), true
	if accepted {
		w.process(w.table, r)
	}
}

func (w *world) process(replay *processors.Replay, r *kafka.Record) {
	var d input.Decoded
	w.decoder.Decode(table.Record(r), &d)
	require.Empty(w.rt, replay.Apply(table.Record(r), &d, false).Reason, "%s", r.Value)
}

// begin returns a run that has read everything, and has its replacements in its batch.
func (w *world) begin() *run {
	r := w.newRun(time.Time{})
	if w.choices.filter != "" && w.beginsOrEndsWithADayOf(`"kind":"test"`) {
		r.Overrides = append(r.Overrides, guardIgnored)
	}
	if w.choices.region == "to" && w.beginsOrEndsWithADayOf(`"to":""`) {
		r.Overrides = append(r.Overrides, guardField)
	}
	w.read(r, w.retained())
	return r
}

// beginsOrEndsWithADayOf reports whether every record of the producer's first or last 24 hours contains a text. The guards
// take that for a change of the producer.
func (w *world) beginsOrEndsWithADayOf(text string) bool {
	var with, without []time.Time
	for _, r := range w.arrived {
		switch {
		case r.correction:
		case bytes.Contains(r.Value, []byte(text)):
			with = append(with, r.Timestamp)
		case w.choices.filter != "" && bytes.Contains(r.Value, []byte(`"kind":"test"`)): // it shows the guards no field
		default:
			without = append(without, r.Timestamp)
		}
	}
	if len(with) == 0 || len(without) == 0 {
		return len(with) > 0
	}
	return without[0].Sub(with[0]) > 24*time.Hour || with[len(with)-1].Sub(without[len(without)-1]) > 24*time.Hour
}

// retained returns the records of the input and of the source.
func (w *world) retained() []*kafka.Record {
	records := slices.Clone(w.input[w.inputStart:])
	for i := w.sourceStart; i < len(w.arrived) && !w.direct; i++ {
		if !w.arrived[i].correction {
			records = append(records, &w.arrived[i].Record)
		}
	}
	return records
}

func (w *world) newRun(since time.Time) *run {
	o := Options{Input: w.decoder, Decoders: map[string]*input.Decoder{"orders": w.source}, Progress: func(string, ...any) {}}
	o.Since = since
	if w.direct {
		o.Decoders = nil
	}
	at := w.table.StreamTime()
	rows := []*model.CheckpointRow{{
		Position: int64(len(w.input)), StreamTime: at.Time, Watermark: at.Watermark, FirstRecord: at.FirstRecord, LastRecord: at.LastRecord,
		Settings: w.settings.Values(), SettingsLog: model.NewSettingsLog(w.log.Entries),
		Endings: model.Endings{Generation: 1, Reach: at.Reach, InputStart: model.None}, Incidents: slices.Clone(w.incidents),
	}}
	r := newRun(&corrections.Table{Settings: w.settings, Deployment: corrections.Deployment{Topics: model.NewTopics("", "events")}}, o, 1)
	r.input, r.rows, r.limits, r.collection = w.decoder, rows, limitsOf(rows), newCollection(w.log.Settings, false)
	r.began, r.accounts.rows, r.lastIgnored["orders"] = w.arrived[len(w.arrived)-1].Timestamp, rows, w.lastIgnored
	r.scope.log(topicPartition{"orders", 0}).end = int64(len(w.arrived))
	r.addReaders()
	*r.accounts.log(topicPartition{"events", 0}) = logAccount{read: true, to: rows[0].Position}
	require.NoError(w.rt, r.beginComparing(rows))
	return r
}

// read gives a run the table and the records, and lets it compare them.
func (w *world) read(r *run, records []*kafka.Record) {
	for id := range w.ids {
		if row := w.table.Row(id); row != nil {
			r.collection.add(unit{0, id}, &entry{kind: rowEntry, value: stored.AppendRow(w.settings.Lifecycle, nil, row)})
		}
		if w.table.Ending(id) != nil {
			_, history, err := stored.ReadEnding(w.table.StoredEndings()[stored.EndingKey(id)])
			require.NoError(w.rt, err)
			r.collection.add(unit{0, id}, &entry{kind: endingEntry, value: stored.AppendEnding(nil, 1, []byte(history))})
		}
	}
	for _, record := range records {
		require.NoError(w.rt, r.readRecord(w.t.Context(), record))
	}
	require.NoError(w.rt, r.applyGuards())
	lost := func(offset int64) bool { return offset < int64(w.sourceStart) }
	if r.scope.changed() && r.changes.concern("orders") && slices.ContainsFunc(r.suspectOffsets("orders")[0], lost) {
		r.report.Incomplete = []string{"orders"}
	}
	require.NoError(w.rt, r.compareAll(w.t.Context()))
}

type fate int

const (
	completed fate = iota
	killed
	rejected // by release 0.4.0
)

// send sends n of the pending replacements of a run, and drops the others.
func (w *world) send(r *run, n int, end fate) {
	records := make([]*kafka.Record, len(r.batch.Pending))
	for i, m := range r.batch.Pending {
		records[i] = &kafka.Record{Timestamp: m.Timestamp}
		records[i].Key, _ = m.Key.Encode()
		records[i].Value, _ = m.Value.Encode()
		for _, h := range m.Headers {
			records[i].Headers = append(records[i].Headers, &h)
		}
	}
	slices.SortFunc(records, func(a, b *kafka.Record) int { return slices.Compare(a.Value, b.Value) }) // the order of a run is random
	for _, record := range records[:n] {
		w.arrive(w.IntN(2))
		w.produce(record, end != rejected)
		w.inDoubt = w.inDoubt || table.Header(record, replacement.DoubtHeader) != nil
	}
	r.batch.Pending = nil
}

// finish sends the replacements of a run while events arrive.
func (w *world) finish(r *run, end fate) {
	if w.rt.Logf("at input offset %d: %d replacements, fate %d", len(w.input), len(r.batch.Pending), end); end != completed {
		w.send(r, w.IntN(len(r.batch.Pending)+1), end)
		return
	}
	w.send(r, len(r.batch.Pending), end)
	require.NoError(w.rt, r.restoreOvertaken(w.t.Context(), func(yield func(*kafka.Record, error) bool) {
		for _, record := range w.input[r.collection.rows[0].Position:] {
			yield(record, nil)
		}
	}))
	w.send(r, len(r.batch.Pending), end)
	w.undecided = w.undecided || r.report.StaleSummaries > 0
	w.inDoubt, w.incidents = w.inDoubt || len(r.report.Doubts()) > 0, nil
	corrected := slices.ContainsFunc(w.arrived, func(s sourceRecord) bool { return s.correction && string(s.Key) == r.report.FirstInDoubt })
	if w.sourceStart+w.inputStart == 0 && r.report.InDoubt > 0 && !corrected {
		w.fail(r.report.FirstInDoubt, "%s is in doubt, although it has no correction and nothing is lost", r.report.FirstInDoubt)
	}
}

// oracle returns a table that has had the last settings from the start. It reads the records that the source has lost with a decoder.
func (w *world) oracle(ofLost *input.Decoder) *processors.Replay {
	// A retained duplicate stands in for a lost record. If two profiles have read them differently, nothing shows that they are duplicates.
	type reading struct {
		event int
		hash  uint64
	}
	retained := map[reading]bool{}
	for _, r := range w.arrived[w.sourceStart:] {
		retained[reading{r.event, r.reading}] = true
	}
	fresh := processors.NewReplay(w.settings)
	w.oracleInput = nil
	for i := range w.arrived {
		source := w.source
		if !retained[reading{w.arrived[i].event, w.arrived[i].reading}] {
			source = ofLost
		}
		if record := w.republished(&w.arrived[i], source); record != nil {
			w.ids[string(record.Key)] = true
			w.process(fresh, record)
			w.oracleInput = append(w.oracleInput, record)
		}
	}
	// Stream time never goes back, so both get that of a current event.
	now := w.arrived[len(w.arrived)-1].Timestamp
	clock := &kafka.Record{Key: []byte("clock"), Timestamp: now, Value: fmt.Appendf(nil,
		`{"deliverystat_correction":{"kind":"import","by":"desk","reason":"test","as_of":%[1]q},"delivery_id":"clock","status":"CREATED","occurred_at":%[1]q,"sequence":1}`, now.UTC().Format(time.RFC3339))}
	w.process(fresh, clock)
	w.produce(clock, true)
	return fresh
}

// readAgain gives the last oracle the records of an ID once more, now that it knows the closings.
func (w *world) readAgain(oracle *processors.Replay, id string) *processors.Replay {
	for _, record := range w.oracleInput {
		if string(record.Key) == id {
			w.process(oracle, record)
		}
	}
	return oracle
}

// requireFresh requires that each delivery is exact, apart from the records that the source has lost. Those keep their first reading.
func (w *world) requireFresh() {
	w.requireSame(w.oracle(w.first), w.shownDespiteLosses)
}

// requireExactOrWarned requires that each counted delivery is as if Kafka had lost nothing, unless a run has left a warning.
func (w *world) requireExactOrWarned() {
	if !w.inDoubt {
		w.requireSame(w.oracle(w.source), func(table *processors.Replay, id string) string {
			if w.hasEndedByLostRecord(id) {
				return "as it was read"
			}
			return w.shownIfCounted(table, id)
		})
	}
}

// hasEndedByLostRecord reports whether the table no longer counts a delivery, and the source has lost its closing.
func (w *world) hasEndedByLostRecord(id string) bool {
	row := cmp.Or(w.table.Row(id), w.table.Ending(id))
	if row == nil || !w.settings.Lifecycle.Terminal(row.Latest.Status) || w.shownIfCounted(w.table, id) != "not counted" {
		return false
	}
	return slices.ContainsFunc(w.input, func(r *kafka.Record) bool {
		e, _ := replacement.NewCodec(w.settings.Lifecycle).DecodeEvent(r.Value)
		o := firstOrigin(r)
		return e.DeliveryID == id && e.Status == row.Latest.Status && o.topic == "orders" && o.offset < int64(w.sourceStart)
	})
}

// requireFreshValues requires the attributes of the last profile, unless a topic or an eviction has lost events.
func (w *world) requireFreshValues() {
	if w.sourceStart > 0 {
		return
	}
	fresh := w.oracle(w.source)
	for id, want := range maps.Collect(fresh.Rows()) {
		got := w.table.Row(id)
		isRight := got == nil || got.Partial() || want.Partial() || counting.SameAttributes(got, want)
		if !isRight && !counting.SameAttributes(got, w.readAgain(fresh, id).Row(id)) {
			w.fail(id, "delivery %s has the attributes %v, want %v", id, got.CurrentAttributes().Map(), want.CurrentAttributes().Map())
		}
	}
}

func (w *world) requireSame(fresh *processors.Replay, shown func(*processors.Replay, string) string) {
	for _, id := range slices.Sorted(maps.Keys(w.ids)) {
		got, want := shown(w.table, id), shown(fresh, id)
		// A delivery that has come back from its ending lacks the steps that were dropped there, which may begin or interrupt its
		// status. A replacement has them.
		if a, b := w.table.Row(id), fresh.Row(id); a != nil && b != nil && b.Partial() && a.StatusSince() <= b.PartialUntil {
			want = strings.Replace(want, "since "+counting.FormatTime(b.StatusSince()), "since "+counting.FormatTime(a.StatusSince()), 1)
		}
		// If an event has preceded the closing that overrules it, only a run restores the value that it has replaced.
		if got != want && id != "clock" && got != shown(w.readAgain(fresh, id), id) {
			w.fail(id, "delivery %s differs from a fresh table:\n got %s\nwant %s", id, got, want)
		}
	}
}

// fail ends the test with the records of a delivery.
func (w *world) fail(id, format string, args ...any) {
	for _, r := range w.input {
		if string(r.Key) == id {
			w.rt.Logf("%d (%d) at %s %s", r.Offset, firstOrigin(r).offset, r.Timestamp.Format("01-02T15"), r.Value)
		}
	}
	w.rt.Fatalf(format, args...)
}

// shownIfCounted is like shown for a delivery that is live or recently closed.
func (w *world) shownIfCounted(table *processors.Replay, id string) string {
	row, c := table.Row(id), collection{settings: w.log.Settings}
	if row == nil {
		return "not counted"
	}
	_, counted := c.counted(row, table.StreamTime())
	if !counted {
		return "not counted"
	}
	return w.shown(table, id, false)
}

// shownDespiteLosses is like shown, without what a delivery may owe to records that the input has lost. If a run has
// reported summaries that the retained records cannot decide, that includes the values of records that the source has lost.
func (w *world) shownDespiteLosses(table *processors.Replay, id string) string {
	hasID := func(r sourceRecord) bool { return bytes.Contains(r.Value, []byte(strconv.Quote(id))) }
	if row := cmp.Or(table.Row(id), table.Ending(id)); w.undecided && slices.ContainsFunc(w.arrived[:w.sourceStart], hasID) && row != nil {
		if st := w.settings.RowState(row, table.StreamTime()); st.Closed {
			return fmt.Sprint(st.Closing())
		}
	}
	return w.shown(table, id, slices.ContainsFunc(w.input[:w.inputStart], func(r *kafka.Record) bool { return string(r.Key) == id }))
}

// shown returns the status, since, closed_at, dimension and promises of a delivery.
func (w *world) shown(table *processors.Replay, id string, lost bool) string {
	row := cmp.Or(table.Row(id), table.Ending(id))
	if row == nil {
		return "nothing"
	}
	st := w.settings.RowState(row, table.StreamTime())
	if st.Removed {
		return "removed"
	}
	if !st.Closed && table.Row(id) == nil {
		return "a live ending"
	}
	region, times := row.Dimensions[model.Region].Value, row.Schedule.Times()
	if lost {
		// What no topic has any more may be the region that a retracted event has overwritten, or the closing of an earlier delivery of the ID.
		region, times.FirstPromisedBy = "in doubt", 0
	}
	return fmt.Sprintf("%s since %s, closed at %s, region %q, %+v", w.settings.Lifecycle.Name(st.Status), counting.FormatTime(row.StatusSince()),
		counting.FormatTime(st.ClosedAt), region, times)
}
