package processors_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/counting/closings"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/views"
)

// pipeline is both stages and a reader.
type pipeline struct {
	first  []*firstStage
	sent   []int  // tallies, by partition
	older  []bool // the partition sends no buckets, as release 0.2.0
	second *secondStage
	fold   *views.CountsFold
	mapped *views.CountsFold // without OmitGroups
	read   int
}

func newPipeline(t *testing.T, s *counting.Settings, n int) *pipeline {
	p := &pipeline{sent: make([]int, n), older: make([]bool, n), second: newSecondStage(t, int32(n)), fold: views.NewCountsFold(s.Hash())}
	p.fold.OmitGroups, p.mapped = true, views.NewCountsFold(s.Hash())
	for range n {
		f := newFirstStage(t, s)
		f.cfg.AuditEvery = time.Hour
		f.assign()
		p.first = append(p.first, f)
	}
	p.second.assign()
	return p
}

func (p *pipeline) restart(partition int) {
	p.first[partition].crash()
	p.first[partition].assign()
}

func (p *pipeline) snapshot() *model.Counts {
	for i, f := range p.first {
		f.step(0)
		f.drain()
		for _, record := range f.to(f.cfg.Topics.Tallies)[p.sent[i]:] {
			tally, err := stored.ReadTally(record.Value)
			require.NoError(f.t, err)
			tally.Partition = int32(i)
			tally.Scopes = slices.DeleteFunc(tally.Scopes, func(sc model.ScopeCounts) bool { return p.older[i] && closings.Reserved(sc.Scope) })
			p.second.feed(tally)
			p.sent[i]++
		}
	}
	p.second.drain()
	c, err := p.fold.Apply(p.second.log[p.read:])
	require.NoError(p.second.t, err)
	mapped, err := p.mapped.Apply(p.second.log[p.read:])
	require.NoError(p.second.t, err)
	p.read = len(p.second.log)
	requireSameGroups(p.second.t, mapped, c)
	return c
}

func requireSameGroups(t require.TestingT, mapped, indexed *model.Counts) {
	require.Nil(t, indexed.Groups)
	require.Equal(t, slices.Collect(mapped.GroupsOf("region")), slices.Collect(indexed.GroupsOf("region")))
	require.Len(t, mapped.Groups, mapped.Values("region"), "there is no other scope")
	require.Empty(t, slices.Collect(indexed.GroupsOf("reg")))
	require.GreaterOrEqual(t, indexed.Values("region"), len(mapped.Groups))
	live := func(c *model.Counts) counts {
		all := counts{}
		for group := range c.LiveGroupsOf("region") {
			all.add(group.Scope, slices.DeleteFunc(group.Counts, func(n model.StatusCount) bool { return n.Live+n.Closed == 0 }))
		}
		return all
	}
	require.Equal(t, live(mapped), live(indexed))
	for scope, want := range mapped.Groups {
		got, _ := indexed.Group(scope)
		require.Equal(t, want, got)
	}
}

// recount counts the rows one by one.
func (p *pipeline) recount(since int64) counts {
	c := counts{}
	for _, f := range p.first {
		for _, d := range f.deliveries() {
			n := model.StatusCount{Status: f.cfg.Settings.Lifecycle.Name(d.Status), Live: 1}
			if d.Closed {
				n.Live, n.Closed = 0, 1
			}
			if !d.Closed || d.ClosedAt >= since {
				c.add("", []model.StatusCount{n})
				c.add("region="+d.Dimensions[model.Region], []model.StatusCount{n})
			}
		}
	}
	return c
}

// shown returns the counts of a snapshot, narrowed unless since is 0.
func shown(snapshot *model.Counts, since int64) counts {
	c := counts{}
	add := func(sc model.ScopeCounts) {
		if since != 0 {
			sc = snapshot.Window.Narrow(sc, since)
		}
		if since == 0 || len(sc.Counts) > 0 {
			c.add(sc.Scope, sc.Counts)
		}
	}
	add(snapshot.All)
	for sc := range snapshot.GroupsOf("region") {
		add(sc)
	}
	return c
}

// Deliveries close, close again, reopen, change their region and are abandoned, in partitions
// that fall silent and crash.
func TestSnapshotsCountExactlyTheClosingsOfTheirWindow(t *testing.T) {
	statuses := []string{"CREATED", "DELIVERED", "DELIVERED", "CANCELLED"}
	for seed := range testtier.Seeds(t, 6) {
		random, s := rand.New(rand.NewPCG(seed, 5)), shortSettings()
		s.Lateness, s.AbandonAfter, s.TerminalSkew = 100*time.Second, 60*time.Second, time.Duration(seed%3)*time.Second
		p, now := newPipeline(t, s, 3), 0.0
		stillHolds := func() {}
		for range 80 {
			now += float64(random.IntN(8) + random.IntN(30)/29*150)
			partition := random.IntN(10) / 4
			for range 1 + random.IntN(25) {
				record := wire(fmt.Sprint("d", random.IntN(150)), statuses[random.IntN(4)], now-float64(random.IntN(200))/4, "region", fmt.Sprint("r", random.IntN(11)/5))
				p.first[partition].produce(record.arriving(now * float64(seed%2))) // or a first load, which evicts nothing
			}
			switch random.IntN(10) {
			case 0:
				p.restart(random.IntN(3))
			case 1:
				p.first[partition].runAudit()
			}
			c := p.snapshot()
			require.Empty(t, c.Drift)
			require.Equal(t, time.Unix(0, c.EventTime).Add(-99*time.Second-1).Truncate(time.Second).UnixNano(), c.Window.Since)
			require.Equal(t, p.recount(c.Window.Since), shown(c, 0), "seed %d", seed)

			stillHolds()
			since := c.Window.Since + random.Int64N(100)*int64(time.Second)
			want := p.recount(since)
			stillHolds = func() { require.Equal(t, want, shown(c, since), "seed %d", seed) }
		}
	}
}

func TestTheWindowIsExactWheneverAllPartitionsSendBuckets(t *testing.T) {
	p := newPipeline(t, eternalSettings(), 2)
	p.first[0].produce(wire("friday", "DELIVERED", 0))
	p.first[1].produce(wire("monday", "DELIVERED", 3*86400))
	p.snapshot()
	for _, older := range []bool{true, false, true} {
		p.older[1] = older
		p.restart(1)
		c := p.snapshot()
		want := map[string]int64{"closed DELIVERED": 1}
		if older {
			want["closed DELIVERED"] = 2
		}
		require.Equal(t, counts{"": want, "region=": want}, shown(c, 0))
		require.Equal(t, older, c.ClosedInexact)
		require.Equal(t, older, c.Window == nil)
		require.Empty(t, c.Drift)
	}
}
