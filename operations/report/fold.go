package report

import (
	"hash/maphash"
	"slices"
	"strings"
	"unique"

	"deliverystat/codecs"
	"deliverystat/model"
)

// A summary counts unless the next summary of its ID is REOPENED, or a later one describes the same delivery. A later
// summary describes another delivery only if it opens more than the allowed lateness after the closing.

// fold adds up the summaries that count. It takes a summary back when a later one cancels it.
type fold struct {
	query  *Query
	total  Figures
	groups map[string]*Group // those that have deliveries

	seeds   [2]maphash.Seed
	counted map[idHash]*counted // the newest of each ID, in the current partition
}

// idHash stands for a delivery ID, which would need several times as much memory. With 128 bits, no two IDs collide in practice.
type idHash [2]uint64

// counted is a summary that is in the figures.
type counted struct {
	earlier  *counted // of the same ID
	group    *Group
	outcome  unique.Handle[string]
	closedAt int64 // Unix microseconds
	verdict  verdict
	followed bool // its ID has a later summary
}

func newFold(q *Query) *fold {
	return &fold{
		query: q, total: Figures{Closed: map[string]int64{}}, groups: map[string]*Group{},
		seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}, counted: map[idHash]*counted{},
	}
}

// add applies the next summary of the current partition.
func (f *fold) add(s *codecs.Summary) {
	id := idHash{maphash.String(f.seeds[0], s.DeliveryID), maphash.String(f.seeds[1], s.DeliveryID)}
	newest := f.cancel(f.counted[id], s)
	if f.query.selects(s) {
		newest = &counted{
			earlier: newest, group: f.group(f.query.valueOf(f.query.By, s)),
			outcome: unique.Make(s.Outcome), closedAt: s.ClosedAt.UnixMicro(), verdict: f.query.judge(s),
		}
		f.count(newest, 1)
	}
	if newest == nil {
		delete(f.counted, id)
	} else {
		f.counted[id] = newest
	}
}

// endPartition forgets the IDs, which no other partition has.
func (f *fold) endPartition() { clear(f.counted) }

// cancel takes back the summaries of an ID that a later one cancels, and returns the newest of the others.
func (f *fold) cancel(newest *counted, later *codecs.Summary) *counted {
	lateness := f.query.Settings.Lateness.Microseconds()
	for link := &newest; *link != nil; {
		c := *link
		reopened := later.Outcome == model.ReopenedName && !c.followed
		sameDelivery := !later.OpenedAt.IsZero() && later.OpenedAt.UnixMicro() <= c.closedAt+lateness
		if reopened || sameDelivery {
			f.count(c, -1)
			*link = c.earlier
		} else {
			c.followed = true
			link = &c.earlier
		}
	}
	return newest
}

func (f *fold) count(c *counted, n int64) {
	f.total.add(c.outcome.Value(), c.verdict, n)
	c.group.add(c.outcome.Value(), c.verdict, n)
	if c.group.Deliveries == 0 {
		delete(f.groups, c.group.Value)
	}
}

func (f *fold) group(value string) *Group {
	g := f.groups[value]
	if g == nil {
		// The copy frees the rest of the record.
		g = &Group{Value: strings.Clone(value), Figures: Figures{Closed: map[string]int64{}}}
		f.groups[g.Value] = g
	}
	return g
}

// outcomes returns the outcomes of the lifecycle, and then any others that deliveries have.
func (f *fold) outcomes() (names []string) {
	l := f.query.Settings.Lifecycle
	for i := range l.Len() {
		if status := model.Status(i); l.Terminal(status) {
			names = append(names, l.Name(status))
		}
	}
	known := len(names)
	for name, n := range f.total.Closed {
		if n > 0 && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	slices.Sort(names[known:])
	return names
}
