package simulator

import (
	"container/heap"
	"math/rand/v2"
	"slices"
	"time"

	"deliverystat/model"
)

// LiveOptions configure a [Live] market.
type LiveOptions struct {
	Seed uint64
	// Lifetime is about how long a delivery takes from its creation to its end;
	// default 90s, so that something happens on the board.
	Lifetime time.Duration

	Duplicates    float64 // shares of all records, as in Options
	OutOfOrder    float64
	Malformed     float64
	UnknownStatus float64

	Schedules Schedules
}

// Live is an unbounded delivery market. The caller's pace determines how many deliveries are in
// progress: about a sixth of the records create one.
type Live struct {
	options   LiveOptions
	r         *rand.Rand
	l         *model.Lifecycle
	paths     [][]model.Status
	assigned  model.Status
	day       int64 // since 1970, in UTC
	created   int   // on that day
	pending   tripHeap
	overtaken []Record // held back until a newer event of the delivery was produced
	recent    []Record // candidates for duplicates
	defects   int
}

// liveTrip is a delivery under way: its next event is due.
type liveTrip struct {
	delivery
	seed uint64 // of its event IDs
	path []model.Status
	next step
	due  int64
	held *Record // an event that the next one overtakes
}

// lostShare is the probability that a delivery goes silent after an event.
const lostShare = 0.005

// NewLive begins a live market. It returns an error if the lifecycle lacks a
// status that is simulated.
func NewLive(o LiveOptions, l *model.Lifecycle) (*Live, error) {
	if o.Lifetime <= 0 {
		o.Lifetime = 90 * time.Second
	}
	all, err := paths(l)
	if err != nil {
		return nil, err
	}
	assigned, _ := l.Lookup("ASSIGNED")
	return &Live{
		options: o, l: l, paths: all, assigned: assigned,
		r: rand.New(rand.NewPCG(o.Seed, 0x6c697665)),
	}, nil
}

// Next returns the record to produce at now. Event times are at most now; calls
// must not go back in time.
func (v *Live) Next(now time.Time) Record {
	if n := len(v.overtaken); n > 0 {
		record := v.overtaken[n-1]
		v.overtaken = v.overtaken[:n-1]
		return v.remember(record)
	}
	switch draw := v.r.Float64(); {
	case draw < v.options.Malformed && len(v.recent) > 0:
		v.defects++
		good := v.recent[v.r.IntN(len(v.recent))]
		value := defects[v.defects%len(defects)].spoil(Encode(&good.Event, v.l))
		return Record{Key: good.Key, Value: value, Kind: IsMalformed}
	case draw < v.options.Malformed+v.options.Duplicates && len(v.recent) > 0:
		again := v.recent[v.r.IntN(len(v.recent))]
		again.Kind = IsDuplicate
		again.Value = slices.Clone(again.Value)
		return again
	}
	for {
		var t *liveTrip
		if len(v.pending) > 0 && v.pending[0].due <= now.UnixNano() {
			t = heap.Pop(&v.pending).(*liveTrip)
		} else {
			t = v.create(now)
		}
		record := v.emit(t)
		held := t.held
		t.held = nil
		continues := v.proceed(t)
		if continues {
			heap.Push(&v.pending, t)
		}
		if continues && held == nil && !v.l.Terminal(t.next.status) && v.r.Float64() < v.options.OutOfOrder {
			record.Kind = IsOutOfOrder
			t.held = &record // until the next event of t was produced
			continue
		}
		if held != nil {
			v.overtaken = append(v.overtaken, *held)
		}
		return v.remember(record)
	}
}

// remember keeps some records to repeat.
func (v *Live) remember(r Record) Record {
	if len(v.recent) < 64 {
		v.recent = append(v.recent, r)
	} else {
		v.recent[v.r.IntN(len(v.recent))] = r
	}
	return r
}

func (v *Live) create(now time.Time) *liveTrip {
	if day := now.Unix() / (24 * 60 * 60); day != v.day {
		v.day, v.created = day, 0
	}
	v.created++
	t := &liveTrip{
		seed:     v.options.Seed ^ mix(uint64(v.day)),
		delivery: newDelivery(v.r, v.created, now.UTC().Format("20060102")),
		path:     v.paths[v.r.IntN(len(v.paths))],
		due:      now.UnixNano(),
	}
	t.path, t.schedule = v.options.Schedules.reassign(v.r, t.path), v.plan(t.due)
	t.next = step{number: 1, status: t.path[0], region: t.region}
	return t
}

// emit writes the event of t that is due.
func (v *Live) emit(t *liveTrip) Record {
	s := &t.next
	unit := services[s.service].resolution
	if at := t.due / unit * unit; at > s.at {
		s.at = at
	} else {
		s.at += microsecond
	}
	s.unknown = 0
	if !v.l.Terminal(s.status) && v.r.Float64() < v.options.UnknownStatus {
		s.unknown = uint8(1 + v.r.IntN(len(unknownStatuses)))
	}
	e := s.event(&t.delivery, t.seed, v.l)
	value := appendEvent(make([]byte, 0, 320), &e, v.l, usual, services[s.service].unix)
	return Record{Key: e.DeliveryID, Value: value, Event: e}
}

// proceed schedules the next event of t. It returns false if there is none.
func (v *Live) proceed(t *liveTrip) bool {
	s := &t.next
	if int(s.number) >= len(t.path) || v.r.Float64() < lostShare {
		return false
	}
	s.status = t.path[s.number]
	s.number++
	s.alias = v.r.IntN(10) == 0
	if s.status == v.assigned {
		s.service = uint8(1 + v.r.IntN(len(services)-1))
	}
	wait := (0.2 + 0.8*v.r.ExpFloat64()) * float64(v.options.Lifetime) / 5
	t.due = max(t.due, t.start) + int64(wait)
	return true
}

type tripHeap []*liveTrip

func (h tripHeap) Len() int           { return len(h) }
func (h tripHeap) Less(i, j int) bool { return h[i].due < h[j].due }
func (h tripHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *tripHeap) Push(x any)        { *h = append(*h, x.(*liveTrip)) }
func (h *tripHeap) Pop() any {
	old := *h
	x := old[len(old)-1]
	*h = old[:len(old)-1]
	return x
}
