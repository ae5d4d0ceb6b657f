package processors_test

import (
	"maps"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/closings"
	"deliverystat/counting/referencemodel"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
	"deliverystat/processors"
	"deliverystat/processors/records"
	"deliverystat/views"
)

// firstStage is a fake runtime of latest-delivery with what tests need to look
// into it.
type firstStage struct {
	*fakeRuntime
	cfg processors.LatestDeliveryConfig
	now time.Time
}

func newFirstStage(t failer, s *counting.Settings, records ...fakeRecord) *firstStage {
	decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
	require.NoError(t, err)
	f := &firstStage{now: epochStart}
	f.cfg = processors.LatestDeliveryConfig{
		Topics:   model.NewTopics("", ""),
		Settings: s,
		Decoder:  decoder,
		Now:      func() time.Time { return f.now },
	}
	processors.ShareDrifts(&f.cfg)
	input := &fakeTopic{name: f.cfg.Topics.Events, id: "events-1", records: records}
	f.fakeRuntime = newFakeRuntime(t, input, func() (exactlyonce.State, error) { return processors.NewDeliveryState(f.cfg) })
	return f
}

// run assigns the partition and drains the input.
func run(t failer, s *counting.Settings, records ...fakeRecord) *firstStage {
	f := newFirstStage(t, s, records...)
	f.assign()
	f.drain()
	return f
}

// runAudit lets an audit begin and end.
func (f *firstStage) runAudit() {
	f.now = f.now.Add(2 * time.Hour)
	f.step(0)
	processors.AwaitRecount(f.state)
	f.step(0)
}

// produce appends records to the input.
func (f *firstStage) produce(records ...fakeRecord) {
	f.input.records = append(f.input.records, records...)
}

// checkpointRow is the committed checkpoint row.
func (f *firstStage) checkpointRow() *model.CheckpointRow {
	p, err := stored.ReadCheckpointRow(f.table[model.CheckpointRowKey])
	require.NoError(f.t, err)
	return p
}

// deliveries are the committed rows as readers see them.
func (f *firstStage) deliveries() map[string]model.Delivery {
	deliveries := map[string]model.Delivery{}
	checkpointRow := f.checkpointRow()
	for key, value := range f.table {
		if key == model.CheckpointRowKey {
			continue
		}
		row, err := f.cfg.Settings.ReadRow(&stored.RowBuffer{}, value)
		require.NoError(f.t, err)
		if d, ok := f.cfg.Settings.Delivery(key, row, checkpointRow); ok {
			deliveries[key] = referencemodel.Modelled(d)
		}
	}
	return deliveries
}

// endings are the committed endings that have not expired.
func (f *firstStage) endings() map[string]*model.Row {
	endings, checkpointRow := map[string]*model.Row{}, f.checkpointRow()
	for key, value := range f.side {
		if key == model.CheckpointRowKey {
			continue
		}
		ending, err := f.cfg.Settings.NewEndingCodec().Decode(value, checkpointRow.Endings.Generation, checkpointRow.Endings.Reach)
		require.NoError(f.t, err)
		if ending != nil {
			endings[stored.EndingID(key)] = ending
		}
	}
	return endings
}

// statuses are the names of the statuses of the committed deliveries.
func (f *firstStage) statuses() map[string]string {
	statuses := map[string]string{}
	for id, d := range f.deliveries() {
		statuses[id] = f.cfg.Settings.Lifecycle.Name(d.Status)
	}
	return statuses
}

// rowKeys are the keys of the committed rows, evicted ones included.
func (f *firstStage) rowKeys() []string {
	keys := slices.Sorted(maps.Keys(f.table))
	return slices.DeleteFunc(keys, func(k string) bool { return k == model.CheckpointRowKey })
}

// tallies are all tallies that were committed, without the buckets that window_test.go is about.
func (f *firstStage) tallies() []*model.Tally {
	var tallies []*model.Tally
	for _, rec := range f.to(f.cfg.Topics.Tallies) {
		t, err := stored.ReadTally(rec.Value)
		require.NoError(f.t, err)
		require.Equal(f.t, processors.TallyKey(t.Partition), rec.Key)
		t.Scopes = slices.DeleteFunc(t.Scopes, func(sc model.ScopeCounts) bool { return closings.Reserved(sc.Scope) })
		tallies = append(tallies, t)
	}
	return tallies
}

// letters are the dead letters that were committed.
func (f *firstStage) letters() []emittedRecord { return f.to(f.cfg.Topics.DeadLetters) }

// reasons are the reasons of the dead letters, in order.
func (f *firstStage) reasons() []model.Reason {
	var reasons []model.Reason
	for _, rec := range f.letters() {
		reasons = append(reasons, model.Reason(rec.Headers[records.HeaderReason]))
	}
	return reasons
}

// counts are counts by scope, and by status name with "live " or "closed "
// before it.
type counts map[string]map[string]int64

func (c counts) add(scope string, list []model.StatusCount) {
	if c[scope] == nil {
		c[scope] = map[string]int64{}
	}
	for _, n := range list {
		if n.Live != 0 {
			c[scope]["live "+n.Status] += n.Live
		}
		if n.Closed != 0 {
			c[scope]["closed "+n.Status] += n.Closed
		}
	}
}

// told are the counts that the tallies of one partition add up to.
func told(tallies []*model.Tally) counts {
	c := counts{}
	for _, t := range tallies {
		if t.Full && t.Part == 0 {
			c = counts{}
		}
		for _, sc := range t.Scopes {
			delete(c, sc.Scope)
			if len(sc.Counts) > 0 || sc.Scope == model.AllScope {
				c.add(sc.Scope, sc.Counts)
			}
		}
	}
	return c
}

// recount counts the committed rows one by one.
func (f *firstStage) recount() counts { return f.recountFrom(model.None) }

// recountFrom leaves out the deliveries that closed before since.
func (f *firstStage) recountFrom(since int64) counts {
	return countDeliveries(f.cfg.Settings, f.deliveries(), since)
}

func countDeliveries(s *counting.Settings, deliveries map[string]model.Delivery, since int64) counts {
	c := counts{model.AllScope: {}}
	for _, d := range deliveries {
		if d.Closed && d.ClosedAt < since {
			continue
		}
		n := model.StatusCount{Status: s.Lifecycle.Name(d.Status), Live: 1}
		if d.Closed {
			n.Live, n.Closed = 0, 1
		}
		c.add(model.AllScope, []model.StatusCount{n})
		for _, dim := range s.Dimensions {
			c.add(model.DimensionScope(dim, d.Dimensions[dim]), []model.StatusCount{n})
		}
	}
	return c
}

// secondStage is a fake runtime of count-per-status that reads tallies.
type secondStage struct {
	*fakeRuntime
	cfg processors.CountPerStatusConfig
	now time.Time
}

func newSecondStage(t failer, partitions int32) *secondStage {
	s := &secondStage{cfg: processors.CountPerStatusConfig{Topics: model.NewTopics("", ""), InputPartitions: partitions}, now: epochStart}
	s.cfg.Now = func() time.Time { return s.now }
	input := &fakeTopic{name: s.cfg.Topics.Tallies, id: "tallies-1"}
	s.fakeRuntime = newFakeRuntime(t, input, func() (exactlyonce.State, error) { return processors.NewCountsState(s.cfg) })
	return s
}

// feed appends tallies to the input.
func (s *secondStage) feed(tallies ...*model.Tally) {
	for _, t := range tallies {
		s.feedRaw(processors.TallyKey(t.Partition), stored.AppendTally(nil, t))
	}
}

func (s *secondStage) feedRaw(key string, value []byte) {
	s.input.records = append(s.input.records, fakeRecord{key: key, value: value})
}

// snapshot is what a reader of the changelog sees at its end.
func (s *secondStage) snapshot() *model.Counts {
	c, err := views.NewCountsFold(7).Apply(s.log)
	require.NoError(s.t, err)
	return c
}

// counts are the committed totals by scope.
func (s *secondStage) counts() counts {
	snapshot := s.snapshot()
	c := counts{}
	c.add(model.AllScope, snapshot.All.Counts)
	for scope, sc := range snapshot.Groups {
		c.add(scope, sc.Counts)
	}
	return c
}
