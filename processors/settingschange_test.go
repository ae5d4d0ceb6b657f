package processors_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/closings"
	"deliverystat/counting/countingtest"
	"deliverystat/counting/referencemodel"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors"
	"deliverystat/processors/processorstest"
)

// configure gives the process of the next recovery other settings.
func (f *firstStage) configure(s *counting.Settings) {
	decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
	require.NoError(f.t, err)
	f.cfg.Settings, f.cfg.Decoder = s, decoder
}

func (f *firstStage) lastSettings() model.NumberedSettings {
	entries, err := f.checkpointRow().NumberedSettings()
	require.NoError(f.t, err)
	return entries[len(entries)-1]
}

const lockers = `name: lockers
lifecycle: [{name: CREATED}, {name: ASSIGNED}, {name: PICKUP_REQUESTED}, {name: PICKED_UP}, {name: DELIVERING}, {name: IN_LOCKER}, {name: RETURNING},
  {name: DELIVERED, terminal: true}, {name: CANCELLED, terminal: true}, {name: RETURNED, terminal: true}, {name: FAILED, terminal: true},
  {name: COLLECTED, terminal: true}]
aliases: {IN_TRANSIT: DELIVERING, 배차지연: IN_LOCKER}`

func withLifecycle(t failer, s *counting.Settings, profile string) *counting.Settings {
	p, err := input.ParseProfile([]byte(profile))
	require.NoError(t, err)
	other := *s
	other.Lifecycle = p.Lifecycle()
	return &other
}

func withLockers(t failer, s *counting.Settings) *counting.Settings {
	return withLifecycle(t, s, lockers)
}

func TestUnknownDeliveriesGetAnAddedStatusInAnySpelling(t *testing.T) {
	f := run(t, counting.DefaultSettings(),
		wire("exact", "IN_LOCKER", 1), wire("spelled", "in-locker", 1), wire("alias", "배차지연", 1), wire("ended", "Collected", 1), wire("other", "LOST", 1))
	require.Equal(t, map[string]int64{"live UNKNOWN": 5}, told(f.tallies())[""])

	f.reconfigure(withLockers(t, f.cfg.Settings))

	require.Equal(t, map[string]int64{"live IN_LOCKER": 3, "closed COLLECTED": 1, "live UNKNOWN": 1}, told(f.tallies())[""])
	require.Equal(t, f.recount(), told(f.tallies()))
	require.Len(t, f.to(f.cfg.Topics.Summaries), 1)
	require.Equal(t, int64(5), f.lastSettings().From)
}

func TestAnAddedStatusResolvesEverySpelling(t *testing.T) {
	f := run(t, counting.DefaultSettings(), wire("exact", "IN_LOCKER", 1), wire("spelled", "in-locker", 1))

	f.reconfigure(withLockers(t, f.cfg.Settings))

	require.Equal(t, map[string]int64{"live IN_LOCKER": 2}, told(f.tallies())[""])
}

func TestAbandonedDeliveriesStaySoUnderALongerPeriod(t *testing.T) {
	for _, longer := range []time.Duration{time.Hour, 0} {
		s := counting.DefaultSettings()
		s.AbandonAfter = 10 * time.Second
		f := run(t, s, wire("silent", "ASSIGNED", 2), wire("back", "ASSIGNED", 2), wire("recent", "CREATED", 20))
		changed := *s
		changed.AbandonAfter = longer
		f.reconfigure(&changed)

		f.produce(wire("silent", "CREATED", 1), wire("back", "PICKED_UP", 3), wire("unknown", "CREATED", 3), wire("new", "CREATED", 60))
		f.drain()

		require.Equal(t, map[string]string{
			"silent": "ABANDONED", "back": "PICKED_UP", "unknown": "CREATED", "recent": "CREATED", "new": "CREATED",
		}, f.statuses())
		require.Equal(t, sec(12), f.deliveries()["silent"].ClosedAt)
		require.Equal(t, f.recount(), told(f.tallies()))
	}
}

// The eviction watermark is the time of the last event, 1 s, but the delivery closed at 11 s.
func TestALongerWindowBeginsAfterTheEvictedAbandonments(t *testing.T) {
	s := withoutEndings(counting.DefaultSettings())
	s.Lateness, s.AbandonAfter = 5*time.Second, 10*time.Second
	f := run(t, s, wire("silent", "ASSIGNED", 1), wire("recent", "CREATED", 20))
	require.Equal(t, map[string]string{"recent": "CREATED"}, f.statuses())
	longer := *s
	longer.Lateness = 96 * time.Second

	f.reconfigure(&longer)

	last := f.tallies()[len(f.tallies())-1]
	require.Equal(t, sec(15), closings.NewLayout(s.Lifecycle, longer.Lateness, 0).Since(last.StreamTime, last.Watermark))
}

func TestEndingsAffectLaterEventsUnderALongerLateness(t *testing.T) {
	s := counting.DefaultSettings()
	s.Lateness = 5 * time.Second
	f := run(t, s, wire("a", "DELIVERED", 1, "region", "seoul"), wire("b", "CREATED", 20))
	longer := *s
	longer.Lateness = time.Minute
	f.reconfigure(&longer)

	f.produce(wire("a", "RETURNING", 21))
	f.drain()

	require.Equal(t, sec(1), f.deliveries()["a"].Timeline[1].First, "it reopens the delivery, and is no new one")
}

func TestARewindMovesTheStartOfEarlierSettings(t *testing.T) {
	f := run(t, withLateness(5*time.Second), wire("a", "CREATED", 1), wire("b", "CREATED", 2), wire("c", "CREATED", 3))
	f.reconfigure(withLateness(6 * time.Second))
	f.reset(1)
	f.reconfigure(withLateness(7 * time.Second))

	entries, err := f.checkpointRow().NumberedSettings()
	require.NoError(t, err)
	require.Equal(t, []int64{0, 1, 1}, []int64{entries[0].From, entries[1].From, entries[2].From})
}

func TestWhatAChangeNeeds(t *testing.T) {
	testtier.Slow(t)
	const (
		base  = "name: p\nlifecycle: [{name: NEW}, {name: OUT}, {name: DONE, terminal: true}]\naliases: {sent: OUT}\n"
		paths = "event: {delivery_id: id, status: state, occurred_at: at"
	)
	edit := func(old, to string) string { return strings.Replace(base+paths+"}", old, to, 1) }
	for _, c := range []struct {
		name, profile    string
		flags            func(*counting.Settings)
		addition, reread bool
		effect           string
	}{
		{name: "a status", profile: edit("{name: OUT}", "{name: HELD}, {name: OUT}"), addition: true, effect: "UNKNOWN deliveries"},
		{name: "a status with an alias", profile: strings.Replace(edit("{name: OUT}", "{name: HELD}, {name: OUT}"), "sent: OUT", "sent: OUT, wait: HELD", 1), addition: true, effect: "UNKNOWN deliveries"},
		{name: "a terminal status", profile: edit("terminal: true}", "terminal: true}, {name: LOST, terminal: true}"), addition: true, effect: "UNKNOWN deliveries", reread: true},
		{name: "an alias of a live status", profile: edit("sent: OUT", "sent: OUT, gone: OUT"), addition: true, effect: "UNKNOWN deliveries", reread: true},
		{name: "a longer future", flags: func(s *counting.Settings) { s.MaxFuture *= 2 }, effect: "only new records", reread: true},
		{name: "a shorter future", flags: func(s *counting.Settings) { s.MaxFuture /= 2 }, effect: "only new records"},
		{name: "an alias", profile: edit("sent: OUT", "sent: OUT, gone: DONE"), addition: true, effect: "UNKNOWN deliveries", reread: true},
		{name: "a promise", profile: edit("at: at", "at: at, promised_by: due"), addition: true, effect: "lack promised_by", reread: true},
		{name: "an attribute", profile: edit("at: at", "at: at, region: area"), addition: true, effect: "newly mapped", reread: true},
		{name: "a dimension", flags: func(s *counting.Settings) { s.Dimensions = append(s.Dimensions, model.Service) }, addition: true, effect: "counted by service"},
		{name: "longer abandonment", flags: func(s *counting.Settings) { s.AbandonAfter *= 2 }, addition: true, effect: "stay so"},
		{name: "no abandonment", flags: func(s *counting.Settings) { s.AbandonAfter = 0 }, addition: true, effect: "stay so"},
		{name: "longer lateness", flags: func(s *counting.Settings) { s.Lateness *= 2 }, addition: true, effect: "window"},
		{name: "longer endings", flags: func(s *counting.Settings) { s.RememberEndings *= 2 }, addition: true, effect: "stay so"},
		{name: "shorter abandonment", flags: func(s *counting.Settings) { s.AbandonAfter = time.Hour }, effect: "for 1h0m0s are abandoned"},
		{name: "shorter lateness", flags: func(s *counting.Settings) { s.Lateness = 2 * time.Hour }, effect: "are evicted"},
		{name: "no dimension", flags: func(s *counting.Settings) { s.Dimensions = nil }, effect: "by region end"},
		{name: "by sequence", flags: func(s *counting.Settings) { s.OrderBy = counting.BySequence }, effect: "keeps its latest event", reread: true},
		{name: "terminal", profile: edit("{name: OUT}", "{name: OUT, terminal: true}"), effect: "in OUT close", reread: true},
		{name: "no longer terminal", profile: edit(", terminal: true", ""), effect: "in DONE reopen", reread: true},
		{name: "final", profile: edit("terminal: true", "terminal: true, final: true"), effect: "keeps its latest event", reread: true},
		{name: "the order", profile: edit("{name: NEW}, {name: OUT}", "{name: OUT}, {name: NEW}"), effect: "keeps its latest event", reread: true},
		{name: "a removed status", profile: edit("{name: NEW}, ", ""), effect: `"NEW" change from NEW to UNKNOWN`, reread: true},
		{name: "a new name", profile: strings.Replace(edit("{name: NEW}", "{name: OPEN}"), "sent: OUT", "sent: OUT, NEW: OPEN", 1), effect: "set those of OPEN", reread: true},
		{name: "a moved alias", profile: edit("sent: OUT", "sent: NEW"), effect: `"sent" change from OUT to NEW`, reread: true},
		{name: "an alias that was a spelling", profile: edit("sent: OUT", "sent: OUT, done: OUT"), effect: `"done" count as OUT`, reread: true},
		{name: "a path", profile: edit("state", "phase"), effect: "only new records", reread: true},
		{name: "the zone", profile: edit("at: at", "at: at, zone: Asia/Seoul"), effect: "only new records", reread: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			configured := func(profile string) (*counting.Settings, *input.Decoder) {
				p, err := input.ParseProfile([]byte(profile))
				require.NoError(t, err)
				d, err := p.NewDecoder(input.FormatAuto)
				require.NoError(t, err)
				s := counting.DefaultSettings()
				s.Lifecycle, s.Dimensions = p.Lifecycle(), []model.Dimension{model.Region}
				s.EventsTopic = "events"
				s.SetDecoder(d)
				return s, d
			}
			f := newFirstStage(t, counting.DefaultSettings())
			f.cfg.Settings, f.cfg.Decoder = configured(edit("", ""))
			f.assign()
			f.produce(wire("a", "NEW", 1))
			f.drain()
			s, decoder := configured(edit("", ""))
			if c.flags != nil {
				c.flags(s)
			} else {
				s, decoder = configured(c.profile)
			}

			change, err := s.ChangeOf([]*model.CheckpointRow{nil, f.checkpointRow()})

			require.NoError(t, err)
			require.Equal(t, c.addition, change.Addition)
			require.Empty(t, change.Stop)
			require.Contains(t, strings.Join(change.Effects, "; "), c.effect)
			require.Equal(t, c.reread, change.Reread)

			f.cfg.Settings, f.cfg.Decoder, f.cfg.AcceptNewMeaning = s, decoder, true
			f.crash()
			f.drain()

			require.Equal(t, c.reread, slices.Contains(f.causes(), "profile_changed"), "responses ask for what topics check has announced")
		})
	}
}

func TestChangesThatNeedAllProcessorsStopped(t *testing.T) {
	row := run(t, shortSettings()).checkpointRow()
	other := shortSettings()
	other.EventsTopic = "another"
	change, err := other.ChangeOf([]*model.CheckpointRow{row})
	require.NoError(t, err)
	require.Contains(t, change.Stop, "events-topic")
}

// anyAddition draws settings that add to s.
func anyAddition(t *rapid.T, s *counting.Settings) *counting.Settings {
	next := *s
	if rapid.Bool().Draw(t, "statuses") {
		next = *withLockers(t, s)
	}
	if rapid.Bool().Draw(t, "dimension") {
		next.Dimensions = []model.Dimension{model.Region, model.Service}
	}
	if next.AbandonAfter != 0 {
		next.AbandonAfter += countingtest.AnyDuration(0, 20).Draw(t, "longer")
	}
	return &next
}

// A processor that crashes and changes its settings at any time has the rows of a replay that switches at the recorded offsets.
func TestPropertyAReplaySwitchesAsTheTableDid(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		s := anySettings(t)
		f := newFirstStage(t, s, anyInput(t, 40)...)
		f.assign()
		f.step(0)
		for f.next < f.input.end() {
			f.step(rapid.IntRange(1, 12).Draw(t, "records"))
			for f.checkpointRow().Deferred {
				f.step(0)
			}
			next := anySettings(t)
			if rapid.Bool().Draw(t, "lockers") {
				next = withLockers(t, next)
			}
			f.configure(next)
			f.cfg.AcceptNewMeaning = true
			f.crash()
			f.step(0)
		}
		f.drain()

		entries, err := f.checkpointRow().NumberedSettings()
		require.NoError(t, err)
		var replay *processors.Replay
		for i := range entries {
			s, decoder, err := counting.SettingsOf(&entries[i])
			require.NoError(t, err)
			if i == 0 {
				replay = processors.NewReplay(s)
			} else {
				replay.Switch(s)
			}
			end := f.input.end()
			if i+1 < len(entries) {
				end = entries[i+1].From
			}
			for _, r := range f.input.records[entries[i].From:end] {
				var d input.Decoded
				decoder.Decode(r.decodable(), &d)
				replay.Apply(r.decodable(), &d, false)
			}
		}
		replayed := map[string]model.Delivery{}
		for id, row := range replay.Rows() {
			d, _ := f.cfg.Settings.Delivery(id, row, f.checkpointRow())
			replayed[id] = referencemodel.Modelled(d)
		}
		require.Equal(t, replay.StreamTime(), counting.StreamTimeOf(f.checkpointRow()))
		require.Empty(t, cmp.Diff(replayed, f.deliveries()))
		require.Equal(t, f.recount(), told(f.tallies()))
	})
}

// Without endings, the model needs no allowance for what endings lose. Events with equal times are left out, because
// the rank of an event that was UNKNOWN has already decided such a tie.
func TestPropertyAdditionsAgreeWithTheModel(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		s := withoutEndings(anySettings(t))
		s.Lifecycle, s.OrderBy, s.TerminalSkew = model.BuiltinLifecycle(), counting.ByEventTime, 0
		replay, reference := processors.NewReplay(s), referencemodel.New(versionOf(s))
		seen, lastUnlisted := map[int64]bool{}, map[string]int64{}
		for _, r := range anyInput(t, 60) {
			if rapid.IntRange(0, 14).Draw(t, "change") == 14 {
				s = anyAddition(t, s)
				s.Lateness += countingtest.AnyDuration(0, 3).Draw(t, "lateness")
				replay.Switch(s)
				before := reference.Rows()
				if reference.Switch(versionOf(s)); movesAnOpening(before, reference.Rows()) {
					return // the model does that at once, and a table with the next event of the ID
				}
			}
			decoder, err := input.NewDecoder(input.FormatAuto, s.Lifecycle)
			require.NoError(t, err)
			var d input.Decoded
			if decoder.Decode(r.decodable(), &d); seen[d.Event.OccurredAt] {
				continue
			}
			if e := &d.Event; e.Status == model.Unknown {
				lastUnlisted[e.DeliveryID] = max(lastUnlisted[e.DeliveryID], e.OccurredAt)
			} else if s.Lifecycle.Terminal(e.Status) && e.OccurredAt < lastUnlisted[e.DeliveryID] {
				continue // the exemption "scan before the closing that overrules it"
			}
			seen[d.Event.OccurredAt] = true
			replay.Apply(r.decodable(), &d, false)
			reference.Apply(processorstest.Entry(decoder, &processorstest.LogRecord{
				Record: processorstest.Record{Key: r.key, Value: r.value, Timestamp: r.timestamp}, Headers: r.decodable().Headers,
			}, false))

			got := counts{}
			for _, sc := range replay.Counts() {
				got.add(sc.Scope, sc.Counts)
			}
			require.Equal(t, countDeliveries(s, reference.Rows(), model.None), got)
		}
	})
}

// movesAnOpening reports whether a longer lateness has given events of a reused ID to another one of its deliveries.
func movesAnOpening(before, after map[string]model.Delivery) bool {
	openedAt := func(d model.Delivery) int64 {
		row := model.Row{Latest: model.OrderKey{OccurredAt: d.OccurredAt}, Timeline: d.Timeline}
		return row.OpenedAt()
	}
	for id, d := range after {
		if openedAt(d) != openedAt(before[id]) {
			return true
		}
	}
	return false
}

func TestARereadAnswersOnlyForTheChangeOfRulesThatItHasSeen(t *testing.T) {
	f := newFirstStage(t, counting.DefaultSettings(), wire("a", "CREATED", 1))
	f.assign()
	f.drain()
	restartWith := func(successful string) counting.RuleChange {
		s := counting.DefaultSettings()
		s.Lifecycle = s.Lifecycle.WithArrivalMarks(model.ArrivalMarks{Successful: successful, Returns: "RETURNING,RETURNED"})
		f.configure(s)
		now := f.cfg.Now().Add(time.Minute)
		f.cfg.Now, f.cfg.AcceptNewMeaning = func() time.Time { return now }, true
		f.crash()
		f.drain()
		return counting.RuleChangeIn(f.checkpointRow())
	}
	awaitsRereadAfter := func(seen counting.RuleChange) bool {
		f.produce(fakeRecord{more: []*kafka.Header{{Key: []byte(counting.RulesHeader), Value: []byte(seen.ID())}}}.arriving(100))
		f.drain()
		return counting.RuleChangeIn(f.checkpointRow()).AwaitsReread
	}

	first, second := restartWith("DELIVERING,DELIVERED"), restartWith("DELIVERED")

	require.Empty(t, f.causes(), "a warning would pause the notifications")
	require.True(t, awaitsRereadAfter(first))
	require.False(t, awaitsRereadAfter(second))
}

// The return was counted without the region of the delivered parcel, and a restart does not give it one.
func TestAChangeOfTheReturnsWarns(t *testing.T) {
	withReturns := func(returns string) *counting.Settings {
		s := counting.DefaultSettings()
		s.Lateness, s.Dimensions = 5*time.Second, []model.Dimension{model.Region}
		s.Lifecycle = s.Lifecycle.WithArrivalMarks(model.ArrivalMarks{Successful: "DELIVERED", Returns: returns})
		return s
	}
	f := run(t, withReturns("RETURNED"), wire("a", "CREATED", 1, "region", "north"), wire("a", "DELIVERED", 2), wire("a", "RETURNING", 100))

	f.reconfigure(withReturns("RETURNING,RETURNED"))

	require.Equal(t, []model.Cause{"profile_changed"}, f.causes())
}
