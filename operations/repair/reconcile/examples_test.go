package reconcile

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/counting"
	"deliverystat/internal/humanize"
	"deliverystat/internal/timeparse"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
	"deliverystat/processors"
)

// example is a comparison with fixed times and without a broker. The export is taken at 20:00 UTC. The table has two
// partitions, whose stream times are 20:01 and 19:30 unless the events are later.
//
// events and rows are lists such as "a CREATED 10:00; b DELIVERED 23:50-1d region=seoul": an ID, a status,
// occurred_at, and more fields. "23:50-1d" is on the day before. The ID "20*a" stands for 20 deliveries.
// An event with by=close or by=remove is the correction of that command. arrived is when it reached Kafka.
// "·" stands for a blank.
type example struct {
	events, rows string
	flags        string // some of --apply, --repair, --record, --override, --partial, --remove-missing, --close-missing
	zone         string // --time-zone and --zone
	csv          string // the export, in place of rows
	month        bool   // deliveries stay live, and closings recent, for four weeks
	profile      string // settings that extend the built-in profile
}

// exampleStuckAfter is the threshold of PICKED_UP.
const exampleStuckAfter = 2 * time.Hour

func exampleTime(t *testing.T, text string) time.Time {
	t.Helper()
	clock, earlier, _ := strings.Cut(text, "-")
	at, err := time.Parse(time.DateTime, "2025-11-20 "+(clock + ":00")[:8])
	require.NoError(t, err)
	age, err := humanize.ParseDuration(cmp.Or(earlier, "0s"))
	require.NoError(t, err)
	return at.Add(-age)
}

// exampleRecords returns the fields of each event or row in a list.
func exampleRecords(t *testing.T, list string) (records []map[string]string) {
	t.Helper()
	for item := range strings.SplitSeq(list, ";") {
		words := strings.Fields(item)
		if len(words) == 0 {
			continue
		}
		for _, id := range exampleIDs(words[0]) {
			fields := map[string]string{"delivery_id": id, "status": words[1]}
			for _, word := range words[2:] {
				if !strings.Contains(word, "=") {
					word = "occurred_at=" + word
				}
				name, value, _ := strings.Cut(word, "=")
				if strings.Contains(value, ":") {
					value = exampleTime(t, value).Format(time.RFC3339)
				}
				fields[name] = strings.ReplaceAll(value, "·", " ")
			}
			records = append(records, fields)
		}
	}
	return records
}

func exampleIDs(word string) (ids []string) {
	var count int
	var name string
	if _, err := fmt.Sscanf(word, "%d*%s", &count, &name); err != nil {
		return []string{word}
	}
	for i := range count {
		ids = append(ids, fmt.Sprint(name, i))
	}
	return ids
}

// exampleTable is the table of an example.
type exampleTable struct {
	example
	t          *testing.T
	settings   *counting.Settings
	decoder    *input.Decoder
	partitions [2]*processors.Replay
	asOf       time.Time
}

// otherTraffic is the delivery that advances stream time. The comparison does not see it.
const otherTraffic = "traffic"

// count sends the events of x through the decoder and the counting rules.
func (x example) count(t *testing.T) *exampleTable {
	t.Helper()
	s := counting.DefaultSettings()
	if x.profile != "" {
		profile, err := input.ParseProfile([]byte("name: p\nextends: built-in\n" + x.profile))
		require.NoError(t, err)
		s.Lifecycle = profile.Lifecycle()
	}
	if x.month {
		s.Lateness = 28 * 24 * time.Hour
		s.AbandonAfter = s.Lateness
	}
	s.Dimensions = []model.Dimension{model.Region}
	decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
	require.NoError(t, err)
	table := &exampleTable{
		example: x, t: t, settings: s, decoder: decoder, asOf: exampleTime(t, "20:00"),
		partitions: [2]*processors.Replay{processors.NewReplay(s), processors.NewReplay(s)},
	}
	for _, fields := range exampleRecords(t, x.events) {
		value, err := json.Marshal(fields)
		require.NoError(t, err)
		var d input.Decoded
		decoder.Decode(&input.Record{Key: fields["delivery_id"], Value: value}, &d)
		require.Equal(t, input.IsEvent, d.Outcome, d.Detail)
		if kind := fields["by"]; kind != "" {
			at := time.Unix(0, d.Event.OccurredAt)
			d.Event.Correction = &model.Correction{Kind: kind, By: "desk", Reason: "test", AsOf: at}
		}
		table.publish(partitionOf(d.Event.DeliveryID), &d.Event)
	}
	for p, clock := range []string{"20:01", "19:30"} {
		at := exampleTime(t, clock).UnixNano()
		table.publish(int32(p), &model.Event{DeliveryID: otherTraffic, Status: s.Lifecycle.First(), OccurredAt: at})
	}
	return table
}

func partitionOf(id string) int32 { return int32(id[len(id)-1] % 2) }

func (x *exampleTable) publish(partition int32, e *model.Event) {
	x.t.Helper()
	replay := x.partitions[partition]
	record := &input.Record{
		Key: e.DeliveryID, Value: input.EncodeNative(e, x.settings.Lifecycle),
		Timestamp: max(e.OccurredAt, replay.StreamTime().LastRecord),
	}
	var d input.Decoded
	x.decoder.Decode(record, &d)
	verdict := replay.Apply(record, &d, false)
	require.Empty(x.t, verdict.Reason, verdict.Detail)
}

func (x *exampleTable) readExport() *corrections.File {
	x.t.Helper()
	var lines strings.Builder
	for _, fields := range exampleRecords(x.t, x.rows) {
		require.NoError(x.t, json.NewEncoder(&lines).Encode(fields))
	}
	profile, err := input.ParseProfile([]byte("name: p\nextends: built-in\n" + x.profile))
	require.NoError(x.t, err)
	reader := samples.NewReader(strings.NewReader(x.csv + lines.String()))
	format := corrections.Format{Profile: profile, Zone: x.zone}
	file, err := corrections.ReadFile(x.t.Context(), reader, format, x.settings, nil, nil)
	require.NoError(x.t, err)
	require.Empty(x.t, file.Invalid.String())
	return file
}

func (x *exampleTable) options() *Options {
	pickedUp, _ := x.settings.Lifecycle.Parse("PICKED_UP")
	o := &Options{
		AsOf:          x.asOf,
		Apply:         strings.Contains(x.flags, "--apply"),
		Repair:        strings.Contains(x.flags, "--repair"),
		Records:       strings.Contains(x.flags, "--record"),
		Partial:       strings.Contains(x.flags, "--partial"),
		RemoveMissing: strings.Contains(x.flags, "--remove-missing"),
		Zone:          timeparse.Zone(cmp.Or(x.zone, "UTC")),
		Limits:        &model.Limits{Status: map[model.Status]time.Duration{pickedUp: exampleStuckAfter}},
	}
	if strings.Contains(x.flags, "--close-missing") {
		cancelled, _ := x.settings.Lifecycle.Parse("CANCELLED")
		o.CloseMissing = &cancelled
	}
	for _, guard := range corrections.Guards() {
		if strings.Contains(x.flags, "--override="+string(guard)) {
			o.Overrides = append(o.Overrides, guard)
		}
	}
	return o
}

func (x *exampleTable) comparer() *comparer {
	x.t.Helper()
	o := x.options()
	l := newLedger(x.settings, x.readExport())
	l.configure(o)
	l.afterExport = x.eventsReceivedAfter(x.asOf.UnixNano())
	l.afterNewest = x.eventsReceivedAfter(l.newest)
	var times corrections.StreamTimes
	for p, replay := range x.partitions {
		times = append(times, replay.StreamTime())
		for id, row := range replay.Rows() {
			if id != otherTraffic {
				l.visit(id, int32(p), row)
			}
		}
	}
	for _, row := range l.exported {
		p := partitionOf(row.ID())
		l.visitEnding(row.ID(), p, x.partitions[p].Ending(row.ID()))
	}
	return newComparer(l, times, x.asOf.UnixNano(), inFlight)
}

// eventsReceivedAfter returns the events whose field arrived is after a time.
func (x *exampleTable) eventsReceivedAfter(after int64) corrections.LaterEvents {
	all := corrections.LaterEvents{}
	for _, fields := range exampleRecords(x.t, x.events) {
		occurred, err := time.Parse(time.RFC3339, fields["occurred_at"])
		require.NoError(x.t, err)
		arrived, err := time.Parse(time.RFC3339, fields["arrived"])
		if err == nil && arrived.UnixNano() > after {
			all.Add(fields["delivery_id"], occurred.UnixNano())
		}
	}
	return all
}

func (x *exampleTable) report() *Report {
	x.t.Helper()
	return x.comparer().report(model.Position{})
}

// apply counts the corrections, without asking the guards.
func (x *exampleTable) apply() {
	x.t.Helper()
	c := x.comparer()
	mark := &model.Correction{Kind: model.CorrectionReconcile, By: "job", Reason: DefaultReason, AsOf: x.asOf}
	for e := range c.corrections(c.report(model.Position{}), x.options().CloseMissing, mark) {
		x.publish(partitionOf(e.DeliveryID), &e)
	}
}

// state returns the status of a delivery and the time at which that status began, or "" if it is in no count.
func (x *exampleTable) state(id string) string {
	replay := x.partitions[partitionOf(id)]
	row := replay.Row(id)
	if row == nil {
		return ""
	}
	state := x.settings.RowState(row, replay.StreamTime())
	if state.Removed || state.Evicted {
		return ""
	}
	since := row.StatusSince()
	if state.Closed {
		since = state.ClosedAt
	}
	return x.settings.Lifecycle.Name(state.Status) + time.Unix(0, since).UTC().Format(" 15:04")
}

// findings returns the kind and the cause of each difference.
func findings(r *Report) string {
	var all []string
	for _, d := range r.Differences {
		all = append(all, d.kind.name()+" "+d.Cause)
	}
	return strings.Join(slices.Compact(all), "; ")
}
