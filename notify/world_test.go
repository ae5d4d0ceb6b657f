package notify_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/model"
	"deliverystat/notify"
)

const delay = time.Minute

var (
	lifecycle = model.BuiltinLifecycle()
	noon      = time.Date(2026, 12, 17, 12, 0, 0, 0, time.UTC)
	errCommit = errors.New("the commit was not confirmed")
)

func statusOf(name string) model.Status {
	for i := range lifecycle.Len() {
		if lifecycle.Name(model.Status(i)) == name {
			return model.Status(i)
		}
	}
	panic(name)
}

// rules are those of the manual, without the types of the code. A zero duration means none.
type rules struct{ stuck, stuckInSeoul, silence, silenceInSeoul, margin time.Duration }

func (r rules) limits() *model.Limits {
	all := func(d time.Duration) *model.Limits {
		return &model.Limits{Status: map[model.Status]time.Duration{statusOf("CREATED"): d, statusOf("ASSIGNED"): d, statusOf("PICKED_UP"): d}}
	}
	l := all(r.stuck)
	l.Silence, l.AtRisk = all(r.silence), all(r.margin)
	if r.stuckInSeoul > 0 {
		l.Where = []model.ValueLimit{{Status: statusOf("CREATED"), Dimension: model.Region, Value: "seoul", After: r.stuckInSeoul}}
	}
	if r.silenceInSeoul > 0 {
		l.Silence.Where = []model.ValueLimit{{Status: statusOf("CREATED"), Dimension: model.Region, Value: "seoul", After: r.silenceInSeoul}}
	}
	return l
}

// kinds is the model: the conditions of a delivery at a time.
func (r rules) kinds(d *model.Delivery, at time.Time) (all []string) {
	if d == nil || d.Closed {
		return nil
	}
	exceeds := func(since int64, threshold time.Duration) bool {
		return threshold > 0 && at.Sub(time.Unix(0, max(since, d.StartsAt))) > threshold
	}
	threshold, silence := r.stuck, r.silence
	if d.Status == statusOf("CREATED") && d.Dimensions[model.Region] == "seoul" {
		threshold, silence = cmp.Or(r.stuckInSeoul, threshold), cmp.Or(r.silenceInSeoul, silence)
	}
	if exceeds(d.Since, threshold) || exceeds(d.LastEventAt, silence) {
		all = append(all, "stuck")
	}
	switch left := time.Unix(0, d.PromisedBy).Sub(at); {
	case d.PromisedBy == 0:
	case left < 0:
		all = append(all, "overdue")
	case left <= r.margin && r.margin > 0 && d.Status <= statusOf("PICKED_UP"):
		all = append(all, "at_risk")
	}
	return all
}

// world is a table, the two topics, and a writer.
type world struct {
	t     require.TestingT
	now   time.Time
	rules rules
	rows  map[string]*model.Delivery

	schedules map[*model.Delivery]model.Schedule

	staleness    time.Duration // negative: unknown
	awaitedSince time.Time     // the newest event time of an awaited source; zero if there is none
	rowsMissing  bool
	facts        func(*notify.Facts)       // changes those of each round; may be nil
	reads        int                       // of rows
	readable     int                       // how many more rows can be read; negative: all
	afterScan    func()                    // changes rows between the scan and the reads
	outcome      func() (kept, known bool) // of a commit; nil: it succeeds

	state   *notify.State
	open    map[string][]byte // compacted
	written []codecs.Notification
	commits int
}

func newWorld(t require.TestingT) *world {
	w := &world{t: t, now: noon, rules: rules{stuck: 30 * time.Minute, margin: 10 * time.Minute}, rows: map[string]*model.Delivery{}, readable: -1, open: map[string][]byte{}}
	w.schedules = map[*model.Delivery]model.Schedule{}
	w.restart()
	return w
}

func (w *world) restart() {
	w.state = notify.NewState(lifecycle, delay)
	for key, value := range w.open {
		require.NoError(w.t, w.state.Restore(key, value))
	}
}

// event applies an event of an age.
func (w *world) event(id, status string, age time.Duration) *model.Delivery {
	at, d := w.now.Add(-age).UnixNano(), w.rows[id]
	if d == nil {
		d = &model.Delivery{ID: id, Status: statusOf(status), Since: at}
		w.rows[id] = d
	}
	if d.Status != statusOf(status) {
		d.Status, d.Since = statusOf(status), max(at, d.LastEventAt)
	}
	if len(d.Stays) == 0 || d.Stays[len(d.Stays)-1].Status != d.Status {
		d.Stays = append(d.Stays, model.StatusStart{Status: d.Status, Since: d.Since})
	}
	d.LastEventAt, d.ClosedAt = max(at, d.LastEventAt), model.None
	if d.Closed = lifecycle.Terminal(d.Status); d.Closed {
		d.ClosedAt = d.Since
	}
	return d
}

// promise gives the last event of a delivery a promise.
func (w *world) promise(d *model.Delivery, in time.Duration) {
	if d.PromisedBy = w.now.Add(in).UnixNano(); d.FirstPromisedBy == 0 {
		d.FirstPromisedBy = d.PromisedBy
	}
	w.schedules[d] = append(w.schedules[d], model.Scheduled{PromisedBy: d.PromisedBy, OccurredAt: d.LastEventAt})
}

func (w *world) Row(id string) (*model.Row, int32, *model.CheckpointRow, error) {
	return &model.Row{Schedule: w.schedules[w.rows[id]]}, 0, nil, nil
}

func (w *world) Attention(_ context.Context, _ *model.Limits, clock model.Clocks, yield func([]byte, model.Status, bool, model.Punctuality)) bool {
	for _, id := range slices.Sorted(maps.Keys(w.rows)) {
		if kinds := w.rules.kinds(w.rows[id], time.Unix(0, clock(w.rows[id].Source, w.rows[id].Status))); len(kinds) > 0 {
			promise := map[string]model.Punctuality{"at_risk": model.AtRisk, "overdue": model.Overdue}[kinds[len(kinds)-1]]
			yield([]byte(id), w.rows[id].Status, kinds[0] == "stuck", promise)
		}
	}
	if w.afterScan != nil {
		w.afterScan()
	}
	return true
}

func (w *world) Get(id string) (d model.Delivery, _ model.Reflected, found, ready bool) {
	if w.readable == 0 {
		return d, model.Reflected{}, false, false
	}
	w.reads++
	if w.readable--; w.rows[id] != nil {
		d, found = *w.rows[id], true
	}
	return d, model.Reflected{}, found, true
}

func (w *world) commit(b *notify.Batch) error {
	kept, known := true, true
	if w.outcome != nil {
		kept, known = w.outcome()
	}
	if kept {
		w.commits++
		w.written = append(w.written, b.Notifications...)
		for _, r := range b.Open {
			if delete(w.open, r.Key); r.Value != nil {
				var err error
				w.open[r.Key], err = json.Marshal(r.Value)
				require.NoError(w.t, err)
			}
		}
	}
	if !kept || !known {
		return errCommit
	}
	return nil
}

// round lets time pass, and runs a round. It returns what that has committed.
func (w *world) round(after time.Duration) ([]codecs.Notification, error) {
	w.now = w.now.Add(after)
	f := &notify.Facts{Now: w.now, CompleteUntil: w.now, Table: w, Limits: w.rules.limits(), RowsMissing: w.rowsMissing}
	if w.staleness >= 0 {
		f.ReadUntil = w.now.Add(-w.staleness)
	}
	if !w.awaitedSince.IsZero() {
		f.CompleteUntil = w.awaitedSince
	}
	if w.facts != nil {
		w.facts(f)
	}
	before := len(w.written)
	err := w.state.Round(context.Background(), f, w.commit)
	if errors.Is(err, errCommit) {
		w.restart()
	}
	return w.written[before:], err
}

// expect runs a round, whose records must be like "D-1 stuck raised time_in_status backdated".
func (w *world) expect(after time.Duration, want ...string) []codecs.Notification {
	records, err := w.round(after)
	require.NoError(w.t, err)
	var got []string
	for _, n := range records {
		line := n.DeliveryID + " " + n.Kind + " " + n.State + " " + n.Reason
		if n.Backdated {
			require.False(w.t, n.Safe, line)
			line += " backdated"
		} else if !n.Safe {
			line += " unsafe"
		}
		got = append(got, line)
	}
	require.Equal(w.t, want, got)
	return records
}
