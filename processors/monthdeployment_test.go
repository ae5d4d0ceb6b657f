package processors_test

import (
	"context"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/health/comparison"
	"deliverystat/health/warnings"
	"deliverystat/model"
	"deliverystat/notify"
	"deliverystat/processors"
	"deliverystat/views"
)

// monthDeployment is a deployment with named sources, a replica's views, and the writer of the notifications. Unlike
// deployment, it forgets what it has forwarded, so that a round costs as much at the end of a month as at its start.
type monthDeployment struct {
	*deployment
	settings *counting.Settings
	limits   *model.Limits
	delay    time.Duration
	unread   string // the source that has not been read to its end yet, if any

	table        *monthTable
	fold         *views.CountsFold
	counts       *model.Counts
	cache        *warnings.Cache
	acknowledged []model.Incident
	comparison   *comparison.Record

	writer  *notify.State
	open    map[string][]byte // the compacted topic of open notifications
	waits   map[int][]string  // by day, the long waits for a source, which explain a late record
	outages []notify.Pause    // of the last round
}

func newMonthDeployment(t *testing.T) *monthDeployment {
	t.Helper()
	p := newNotifyingDeployment(t, model.BuiltinLifecycle(), monthLimits(), monthDelay)
	for _, name := range []string{ownSource, slowSource, batchSource} {
		p.addSource(name, p.profileOf(name, "status"))
	}
	return p
}

// newNotifyingDeployment returns a deployment without sources. delay is --notify-delay.
func newNotifyingDeployment(t *testing.T, l *model.Lifecycle, limits *model.Limits, delay time.Duration) *monthDeployment {
	t.Helper()
	// Each round leaves much garbage beside a small heap, so the default would collect all the time.
	percent := debug.SetGCPercent(400)
	t.Cleanup(func() { debug.SetGCPercent(percent) })
	p := &monthDeployment{
		limits: limits, delay: delay, fold: views.NewCountsFold(7), open: map[string][]byte{}, waits: map[int][]string{},
	}
	p.deployment = newDeployment(t, 0, 2, func(s *counting.Settings) {
		*s = *counting.DefaultSettings()
		s.Lifecycle = l
		s.Dimensions = []model.Dimension{model.Service}
		p.settings = s
	})
	p.table = &monthTable{p: p, live: map[string]model.Delivery{}}
	p.restartWriter()
	return p
}

// monthLimits returns the rules of the database as the desk stores them.
func monthLimits() *model.Limits {
	l := &model.Limits{Status: map[model.Status]time.Duration{}, AtRisk: &model.Limits{Status: map[model.Status]time.Duration{}}}
	for _, name := range []string{"CREATED", "ASSIGNED", "PICKED_UP"} {
		l.Status[status(name)] = parcelStuckAfter
		l.Where = append(l.Where, model.ValueLimit{Status: status(name), Dimension: model.Service, Value: "food", After: foodStuckAfter})
		l.AtRisk.Status[status(name)] = monthAtRiskWithin
	}
	l.Calendars = []model.ValueCalendar{
		{Calendar: model.NewCalendar(time.UTC, func(date time.Time) bool { return !isMonthHoliday(date) })},
		{Where: &model.DimensionValue{Dimension: model.Service, Value: "food"}},
	}
	return l
}

// addSource restarts the processors with one more source, which has one partition.
func (p *monthDeployment) addSource(name string, profile *input.Profile) {
	src := newSource(p.t)
	src.partition, src.input.name, src.input.id = 0, name, name+"-1"
	src.cfg.Source, src.cfg.Settings, src.cfg.Metrics = name, p.settings, nil
	src.cfg.InputPartitions = int32(len(p.inputs))
	src.cfg.Now = func() time.Time { return p.now }
	processors.ShareChains(&src.cfg)
	p.sources = append(p.sources, src)
	p.setProfile(name, profile)
}

func (p *monthDeployment) source(name string) *source {
	return p.sources[slices.IndexFunc(p.sources, func(src *source) bool { return src.cfg.Source == name })]
}

// profileOf returns a profile that has these paths for the status.
func (p *monthDeployment) profileOf(name, statusPaths string) *input.Profile {
	mapping := "{delivery_id: delivery_id, occurred_at: occurred_at, service: service, promised_by: promised_by, status: " + statusPaths + "}"
	profile, err := input.ParseProfile([]byte("name: " + name + "\nevent: " + mapping))
	require.NoError(p.t, err)
	return profile
}

// setProfile restarts the processors with a profile for a source.
func (p *monthDeployment) setProfile(name string, profile *input.Profile) {
	decoder, err := profile.NewSourceDecoder(input.FormatAuto, p.settings.Lifecycle)
	require.NoError(p.t, err)
	p.source(name).cfg.Decoder = decoder.AnyKey()

	hash := p.inputs[0].cfg.SourcesHash + 1
	decoders := map[string]*input.Decoder{}
	for _, src := range p.sources {
		src.cfg.SourcesHash = hash
		decoders[src.cfg.Source] = src.cfg.Decoder
	}
	for _, f := range p.inputs {
		f.cfg.Sources, f.cfg.SourceDecoders, f.cfg.SourcesHash = slices.Sorted(maps.Keys(decoders)), decoders, hash
	}
	p.restartProcessors()
}

func (p *monthDeployment) restartProcessors() {
	for _, src := range p.sources {
		src.crash()
	}
	for _, f := range p.inputs {
		f.crash()
	}
	p.second.crash()
}

func (p *monthDeployment) restartWriter() {
	p.writer, p.cache = notify.NewState(p.settings.Lifecycle, p.delay), &warnings.Cache{}
	for key, value := range p.open {
		require.NoError(p.t, p.writer.Restore(key, value))
	}
}

// process lets every stage consume all that there is, and updates the views.
func (p *monthDeployment) process() {
	for _, src := range p.sources {
		src.drain()
		for _, e := range src.to(src.cfg.Topics.Events) {
			p.inputOf(e.Key).produce(p.recordOf(e))
		}
		src.emitted = nil
	}
	for _, f := range p.inputs {
		f.drain()
		for _, e := range f.to(f.cfg.Topics.Tallies) {
			p.second.feedRaw(e.Key, e.Value)
		}
		p.table.follow(f)
		f.emitted, f.log = nil, nil
		f.input.trim(f.input.end())
	}
	p.second.drain()
	counts, err := p.fold.Apply(p.second.log)
	require.NoError(p.t, err)
	p.counts, p.second.log = counts, nil
	p.second.input.trim(p.second.input.end())
}

// health returns what the service passes to package warnings.
func (p *monthDeployment) health() *warnings.Facts {
	return &warnings.Facts{
		Counts: p.counts, Now: p.now, Calendar: warnings.GeneralCalendar(p.limits), Cache: p.cache,
		Comparison:   p.comparison,
		Acknowledged: func(in *model.Incident) bool { return slices.Contains(p.acknowledged, *in) },
		ReadUntil: func(source string) time.Time {
			if source == p.unread {
				return time.Time{}
			}
			return p.now
		},
	}
}

// round runs a round of the writer, and returns its records and the active warnings.
func (p *monthDeployment) round(ctx context.Context) (written []codecs.Notification, active []model.Warning) {
	facts := &notify.Facts{Now: p.now, ReadUntil: p.now, Table: p.table, Limits: p.limits}
	for _, src := range p.sources {
		if src.cfg.Source == p.unread {
			facts.UnreadSources = append(facts.UnreadSources, src.cfg.Source)
		} else {
			facts.ReadSources = append(facts.ReadSources, src.cfg.Source)
		}
	}
	facts.AddHealth(p.health(), p.now)
	p.outages = facts.Outages(p.inputs[0].cfg.Topics.Events)
	for _, source := range facts.Sources {
		if p.now.Sub(source.Until) > monthNightRound {
			p.noteWait(fmt.Sprintf("%s since %s", source.Source, source.Until.Format(time.DateTime)))
		}
	}
	err := p.writer.Round(ctx, facts, func(b *notify.Batch) error {
		written = append(written, b.Notifications...)
		for _, r := range b.Open {
			if r.Value == nil {
				delete(p.open, r.Key)
			} else {
				p.open[r.Key] = monthJSON(r.Value)
			}
		}
		return nil
	})
	require.NoError(p.t, err)
	return written, facts.Warnings
}

func (p *monthDeployment) noteWait(wait string) {
	today := monthDayOf(p.now)
	if !slices.Contains(p.waits[today], wait) {
		p.waits[today] = append(p.waits[today], wait)
	}
}

// monthTable is a notify.Table of the rows that latest-delivery has committed.
type monthTable struct {
	p           *monthDeployment
	live        map[string]model.Delivery // it stands for the index of the view
	checkpoints [2]*model.CheckpointRow
}

// follow applies the changelog of a partition.
func (m *monthTable) follow(f *firstStage) {
	if len(f.log) == 0 {
		return
	}
	m.checkpoints[f.partition] = f.checkpointRow()
	for _, change := range f.log {
		if change.Key != model.CheckpointRowKey {
			m.index(change.Key)
		}
	}
}

func (m *monthTable) index(id string) {
	d, _, found, _ := m.Get(id)
	if found && !d.Closed {
		m.live[id] = d
	} else {
		delete(m.live, id)
	}
}

func (m *monthTable) Row(id string) (*model.Row, int32, *model.CheckpointRow, error) {
	f := m.p.inputOf(id)
	checkpoint := m.checkpoints[f.partition]
	row, err := m.p.settings.ReadRow(&stored.RowBuffer{}, f.table[id])
	return row, f.partition, checkpoint, err
}

func (m *monthTable) Get(id string) (d model.Delivery, _ model.Reflected, found, ready bool) {
	if m.p.inputOf(id).table[id] != nil {
		row, _, checkpoint, err := m.Row(id)
		require.NoError(m.p.t, err)
		d, found = m.p.settings.Delivery(id, row, checkpoint)
	}
	return d, model.Reflected{}, found, true
}

func (m *monthTable) Attention(_ context.Context, limits *model.Limits, clock model.Clocks, yield func([]byte, model.Status, bool, model.Punctuality)) bool {
	for id, d := range m.live {
		now := clock(d.Source, d.Status)
		stuck := limits.StuckAt(d.Status, &d.Dimensions, d.Since, d.LastEventAt) < now
		promise := limits.Punctuality(&d, now)
		if stuck || promise != model.NotJudged {
			yield([]byte(id), d.Status, stuck, promise)
		}
	}
	return true
}
