package audit

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors"
	"deliverystat/processors/processorstest"
)

// Histories with late, duplicated and evicted events, of which retention has deleted any part. An
// intact table must pass, and one that skipped the newest event must not.
func TestLookingUpEventsFindsSkipsAndNothingElse(t *testing.T) {
	base := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()
	for seed := range testtier.Seeds(t, 300) {
		random := rand.New(rand.NewPCG(seed, 0))
		s := counting.DefaultSettings()
		s.RememberEndings = time.Duration(seed%5) * 10 * time.Second
		s.Lateness, s.AbandonAfter, s.TerminalSkew = 10*time.Second, 20*time.Second, time.Duration(seed%3)*time.Second
		s.Dimensions = []model.Dimension{model.Region}
		if seed%2 == 0 {
			s.OrderBy = counting.BySequence
		}
		event := func(second int) model.Event {
			e := model.Event{
				DeliveryID: fmt.Sprint("d", random.IntN(15)), Status: model.Status(random.IntN(s.Lifecycle.Len() - 1)),
				OccurredAt: base + int64(second)*int64(time.Second), Sequenced: true, Sequence: random.Int64N(9),
			}
			e.Dimensions[model.Region] = []string{"", "seoul", "busan"}[random.IntN(3)]
			e.Hash = s.Lifecycle.HashEvent(&e)
			return e
		}
		replay, snapshot := processors.NewReplay(s), table.NewSnapshot(0)
		var log []model.Event
		for i := range 100 {
			e := event(i - random.IntN(40))
			log = append(log, e)
			before := replay.Row(e.DeliveryID)
			verdict := replay.Apply(&input.Record{Timestamp: base + int64(i)*int64(time.Second)}, &input.Decoded{Outcome: input.IsEvent, Event: e}, false)
			// Rows that expire stay, as if their tombstones were pending.
			if row := replay.Row(e.DeliveryID); row != nil {
				snapshot.Rows[e.DeliveryID] = stored.AppendRow(s.Lifecycle, nil, row)
			} else if before != nil || verdict.Result != counting.Late {
				delete(snapshot.Rows, e.DeliveryID)
			}
		}
		now := replay.StreamTime()
		snapshot.Checkpoint = &model.CheckpointRow{StreamTime: now.Time, Watermark: now.Watermark, FirstRecord: now.FirstRecord, LastRecord: now.LastRecord}
		snapshot.Checkpoint.Endings = model.Endings{Generation: 1, Reach: s.Reach(now), InputStart: model.None}
		endings := newEndingSet()
		for _, e := range log {
			if ending := replay.Ending(e.DeliveryID); ending != nil {
				value := stored.AppendEnding(nil, 1, s.NewEndingCodec().Append(nil, ending))
				endings.want(e.DeliveryID)
				endings.add(0, e.DeliveryID, value)
			}
		}
		faults := func(start int, log []model.Event) []string {
			x := &effects{
				rows:     recounted(t, s, snapshot),
				endings:  endings,
				complete: []bool{start == 0}, rowless: map[string]rowless{}, spans: spans{},
			}
			for i := range log {
				_, err := x.lookUp(&log[i], place{topic: "source", offset: int64(i)}, 0, false)
				require.NoError(t, err)
				if i >= start && i < 100 {
					_, err = x.lookUp(&log[i], place{topic: "input", offset: int64(i)}, 0, true)
					require.NoError(t, err)
				}
			}
			var r Report
			x.report(&r)
			return r.Faults
		}
		for _, start := range []int{0, random.IntN(100)} {
			require.Empty(t, faults(start, log), "seed %d", seed)
			// A repeated closing, an earlier sequence or a time within the skew of a closing would change no count, and an
			// ending does not keep such events.
			skipped := event(102)
			skipped.Status, _ = s.Lifecycle.Parse("PICKED_UP")
			skipped.Sequence = 9
			skipped.Hash = s.Lifecycle.HashEvent(&skipped)
			want := fmt.Sprintf("skipped: 1 event of source/0 in offsets 100 to 100 (first: delivery %q) never took effect", skipped.DeliveryID)
			require.Equal(t, []string{want}, faults(start, append(slices.Clip(log), skipped)), "seed %d", seed)
		}
	}
}

// effectsOf returns the lookups in a table that equals replay.
func effectsOf(t *testing.T, s *counting.Settings, replay *processors.Replay, ids []string) *effects {
	t.Helper()
	now, snapshot, endings := replay.StreamTime(), table.NewSnapshot(0), newEndingSet()
	snapshot.Checkpoint = &model.CheckpointRow{
		StreamTime: now.Time, Watermark: now.Watermark, FirstRecord: now.FirstRecord, LastRecord: now.LastRecord,
		Endings: model.Endings{Generation: 1, Reach: now.Reach, InputStart: model.None},
	}
	for _, id := range ids {
		if row := replay.Row(id); row != nil {
			snapshot.Rows[id] = stored.AppendRow(s.Lifecycle, nil, row)
		}
		if ending := replay.Ending(id); ending != nil {
			endings.want(id)
			endings.add(0, id, stored.AppendEnding(nil, 1, []byte(ending.History)))
		}
	}
	return &effects{
		rows: recounted(t, s, snapshot), endings: endings,
		complete: []bool{false}, rowless: map[string]rowless{}, spans: spans{},
	}
}

func faultsOf(t *testing.T, x *effects, log []model.Event) []string {
	t.Helper()
	for i := range log {
		_, err := x.lookUp(&log[i], place{topic: "source", offset: int64(i)}, 0, false)
		require.NoError(t, err)
	}
	var r Report
	x.report(&r)
	return r.Faults
}

// IDs are reused, reopened and repeated in any order. An intact table must pass, and one that skipped an event
// that would change a live count must not, however old that is within the reach.
func TestLookingUpEventsInEndingsFindsSkipsAndNothingElse(t *testing.T) {
	base, lifecycles, found := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano(), processorstest.Lifecycles(), 0
	for seed := range testtier.Seeds(t, 1000) {
		random := rand.New(rand.NewPCG(seed, 0))
		s := counting.DefaultSettings()
		s.Lifecycle, s.Dimensions = lifecycles[random.IntN(len(lifecycles))], []model.Dimension{model.Region}
		s.Lateness, s.AbandonAfter, s.TerminalSkew = 10*time.Second, 20*time.Second, time.Duration(seed%3)*time.Second
		s.RememberEndings = time.Duration(random.IntN(150)) * time.Second
		var ids []string
		for i := range 25 {
			ids = append(ids, fmt.Sprint("d", i))
		}
		event := func(second int) model.Event {
			e := model.Event{
				DeliveryID: ids[random.IntN(len(ids))], Status: model.Status(random.IntN(s.Lifecycle.Len() - 1)),
				OccurredAt: base + int64(second)*int64(time.Second), EventID: fmt.Sprint(random.Int()),
			}
			if seed%2 == 0 && !s.Lifecycle.HasFinal() { // else a reused ID needs its first event first
				s.OrderBy, e.Sequenced, e.Sequence = counting.BySequence, true, s.OrderTime(e.OccurredAt, e.Status)
			}
			e.Dimensions[model.Region] = []string{"", "seoul", "busan"}[random.IntN(3)]
			e.Hash = s.Lifecycle.HashEvent(&e)
			return e
		}
		replay := processors.NewReplay(s)
		apply := func(e model.Event, second int) {
			replay.Apply(&input.Record{Timestamp: base + int64(second)*int64(time.Second)}, &input.Decoded{Outcome: input.IsEvent, Event: e}, false)
		}
		var log []model.Event
		for i := range 100 {
			log = append(log, event(i-random.IntN(40)))
			apply(log[i], i)
		}
		faults := faultsOf(t, effectsOf(t, s, replay, ids), log)
		if len(faults) > 0 { // the exemption is slow
			faults = faultsOf(t, effectsOf(t, s, replay, ids), withoutExemptRegions(s, log))
		}
		for _, fault := range faults {
			require.Regexp(t, "^revived: ", fault, "seed %d: only an expired ending may leave a wrong row", seed)
			require.Less(t, s.RememberEndings, 60*time.Second, "seed %d", seed)
		}

		skipped, x := event(99-random.IntN(60)), effectsOf(t, s, replay, ids)
		live := func() string {
			if row := replay.Row(skipped.DeliveryID); row != nil && !s.RowState(row, replay.StreamTime()).Closed {
				return s.Lifecycle.Name(row.Latest.Status)
			}
			return ""
		}
		// Such an event may belong to an earlier delivery, which the ending has forgotten.
		beginsLater := func(e model.Event) bool {
			return e.DeliveryID == skipped.DeliveryID && e.Status == s.Lifecycle.First() && e.OccurredAt > skipped.OccurredAt
		}
		if replay.Row(skipped.DeliveryID) == nil && slices.ContainsFunc(log, beginsLater) {
			continue
		}
		before, now := live(), replay.StreamTime()
		if apply(skipped, 99); live() != before && skipped.OccurredAt > now.Reach && skipped.OccurredAt <= now.Time {
			found++
			want := fmt.Sprintf("skipped: 1 event of source/0 in offsets 0 to 0 (first: delivery %q) never took effect", skipped.DeliveryID)
			require.Equal(t, []string{want}, faultsOf(t, x, []model.Event{skipped}), "seed %d", seed)
		}
	}
	if testtier.Thorough(t) {
		require.Greater(t, found, 50)
	}
}

// withoutExemptRegions clears the regions of each ID whose scan has arrived before the closing that overrules it.
// The row may then lack the region of an event, and the lookup is right to report that.
func withoutExemptRegions(s *counting.Settings, log []model.Event) []model.Event {
	rules := referencemodel.Rules{Lifecycle: s.Lifecycle, BySequence: s.OrderBy == counting.BySequence, Lateness: s.Lateness, TerminalSkew: s.TerminalSkew}
	log, byID := slices.Clone(log), map[string][]*model.Event{}
	for i := range log {
		byID[log[i].DeliveryID] = append(byID[log[i].DeliveryID], &log[i])
	}
	for id, events := range byID {
		for forgotten := range events { // the endings of this test expire soon
			if processorstest.ExemptRowValues(rules, events[forgotten:])[id] {
				for _, e := range events {
					e.Dimensions[model.Region] = ""
				}
				break
			}
		}
	}
	return log
}

// eventAt returns an event with a sequence, some minutes after a fixed time.
func eventAt(s *counting.Settings, id, name string, minute int, sequence int64, region string) model.Event {
	status, _ := s.Lifecycle.Parse(name)
	at := time.Date(2026, 1, 20, 0, minute, 0, 0, time.UTC)
	e := model.Event{DeliveryID: id, Status: status, OccurredAt: at.UnixNano(), Sequenced: true, Sequence: sequence}
	e.Dimensions[model.Region] = region
	e.Hash = s.Lifecycle.HashEvent(&e)
	return e
}

func replayed(s *counting.Settings, log ...model.Event) *processors.Replay {
	replay := processors.NewReplay(s)
	for _, e := range log {
		replay.Apply(&input.Record{Timestamp: e.OccurredAt}, &input.Decoded{Event: e}, false)
	}
	return replay
}

// A history has some events without their sequences, and orders those events by time.
func TestAnEventWhoseSequenceContradictsItsTimeIsNotSkipped(t *testing.T) {
	s := counting.DefaultSettings()
	s.OrderBy, s.Dimensions = counting.BySequence, []model.Dimension{model.Region}
	s.Lateness, s.TerminalSkew = time.Hour, 0
	log := []model.Event{
		eventAt(s, "ended", "PICKED_UP", 0, 4, "seoul"),
		eventAt(s, "ended", "RETURNED", 4, 7, ""),
		eventAt(s, "ended", "RETURNED", 3, 1, "busan"),
		eventAt(s, "reused", "PICKED_UP", 5000, 7, ""),
		eventAt(s, "reused", "ASSIGNED", 5120, 7, ""),
		eventAt(s, "reused", "CANCELLED", 5030, 3, "busan"),
	}
	replay := replayed(s, log...)
	require.Nil(t, replay.Row("ended"), "it is evicted")

	require.Empty(t, faultsOf(t, effectsOf(t, s, replay, []string{"ended", "reused"}), log))
}

func TestASkippedProtectedOutcomeIsFoundBetweenUnknownStatuses(t *testing.T) {
	profile, err := input.ParseProfile([]byte("name: p\nprotect: {DELIVERED: 6h}"))
	require.NoError(t, err)
	s := counting.DefaultSettings()
	s.Lifecycle = profile.Lifecycle()
	replay := replayed(s, eventAt(s, "a", "UNKNOWN", 0, 1, ""), eventAt(s, "a", "UNKNOWN", 20, 3, ""))

	faults := faultsOf(t, effectsOf(t, s, replay, []string{"a"}), []model.Event{eventAt(s, "a", "DELIVERED", 10, 2, "")})

	require.Equal(t, []string{`skipped: 1 event of source/0 in offsets 0 to 0 (first: delivery "a") never took effect`}, faults)
}

func TestARebuiltTableNeedNotHaveWhatItsInputHadLost(t *testing.T) {
	s, now := counting.DefaultSettings(), time.Date(2026, 1, 20, 0, 0, 0, 0, time.UTC)
	delivered, _ := s.Lifecycle.Parse("DELIVERED")
	replay := processors.NewReplay(s)
	replay.Apply(&input.Record{Timestamp: now.UnixNano()}, &input.Decoded{Event: model.Event{DeliveryID: "new", OccurredAt: now.UnixNano()}}, false)
	x := effectsOf(t, s, replay, nil)
	checkpointRow := x.rows.tables[0].Checkpoint // rebuilt a week ago, and idle since
	checkpointRow.Endings.InputStart = counting.NoRecordYet
	checkpointRow.Described = []model.Setting{{Name: counting.BegunAt, Value: fmt.Sprint(now.AddDate(0, 0, -7).UnixNano())}}

	faults := faultsOf(t, x, []model.Event{
		{DeliveryID: "before", Status: delivered, OccurredAt: now.AddDate(0, 0, -8).UnixNano()},
		{DeliveryID: "after", Status: delivered, OccurredAt: now.AddDate(0, 0, -6).UnixNano()},
	})

	require.Equal(t, []string{`skipped: 1 event of source/0 in offsets 1 to 1 (first: delivery "after") never took effect`}, faults)
}

// recounted returns the rows of a table with one partition.
func recounted(t *testing.T, s *counting.Settings, snapshot *table.Snapshot) *Recounted {
	t.Helper()
	return &Recounted{Settings: []*counting.Settings{s}, tables: []*table.Snapshot{snapshot}}
}
