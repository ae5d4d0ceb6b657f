package processors_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func TestEachSourceHasItsNewestEventTime(t *testing.T) {
	p := newDeployment(t, 2, 2)
	require.Empty(t, p.run().EventTimes)
	p.useProfile(exceptPings)
	p.count(wire("a", "CREATED", 50), wire("b", "CREATED", 20).arriving(60))
	p.inputOf("c").produce(wire("c", "CREATED", 70))
	p.count(pings(5, 600)...)
	require.Equal(t, map[string]int64{"orders": sec(50)}, p.restart().EventTimes)
}

func TestAWrongZoneIsRecordedAfterAnHour(t *testing.T) {
	p := newDeployment(t, 12, 2)
	p.useProfile(`{zone: "Z"}`)
	require.Empty(t, p.count(zoneless("right", 130, 0, 60)...).Shifts)
	p.useProfile("{zone: Asia/Seoul}")
	require.Empty(t, p.count(zoneless("a", 60, 130*60, 60)...).Shifts, "after 59 minutes")
	p.restart()
	shifts := p.count(zoneless("b", 1, 190*60, 60)...).Shifts
	require.Equal(t, []model.Incident{{Cause: model.CauseZone, Source: "orders", To: -9 * 60, At: sec(130 * 60)}}, shifts)
	require.Equal(t, shifts, p.count(zoneless("c", 200, 3*day, 60)...).Shifts, "an acknowledgment lasts while it goes on")

	p.useProfile(`{zone: "Z"}`)
	require.Equal(t, shifts, p.count(zoneless("d", 200, 4*day, 60)...).Shifts, "the counted events keep their times")
	p.useProfile("{zone: Asia/Seoul}")
	require.GreaterOrEqual(t, p.count(zoneless("e", 70, 5*day, 60)...).Shifts[0].At, sec(5*day), "it has happened again")
	p.useProfile(`{zone: "Z"}`)
	require.Empty(t, p.count(zoneless("f", 20, 14*day, 60)...).Shifts)
}

func TestRereadEndsAWrongZone(t *testing.T) {
	p := newDeployment(t, 1, 1)
	p.useProfile("{zone: Asia/Seoul}")
	require.Len(t, p.count(zoneless("a", 130, 0, 60)...).Shifts, 1)
	p.useProfile(`{zone: "Z"}`)
	readUpTo := func(second float64) *model.Counts {
		p.inputs[0].produce(report(&model.Report{Activity: []model.Activity{{Source: "orders", Unshifted: sec(second) / 1e6}}}))
		return p.run()
	}

	require.Len(t, readUpTo(100*60).Shifts, 1)
	require.Empty(t, readUpTo(129*60).Shifts)
	require.Empty(t, p.count(zoneless("b", 1, 130*60, 60)...).Shifts, "the hours before do not raise it again")
}

func TestDelaysAreNoWrongZone(t *testing.T) {
	arriving := func(records []fakeRecord, at func(i float64) float64) []fakeRecord {
		for i := range records {
			records[i] = records[i].arriving(at(float64(i)))
		}
		return records
	}
	for name, records := range map[string][]fakeRecord{
		"our own backlog":         zoneless("a", 600, 0, 60),
		"a connector's backlog":   arriving(zoneless("a", 3000, 0, 20), func(i float64) float64 { return 17*hour + 3*i }),
		"a slowly closing gap":    arriving(zoneless("a", 600, 0, 30), func(i float64) float64 { return 3*hour + 27*i }),
		"a delay of five minutes": arriving(zoneless("a", 200, 0, 60), func(i float64) float64 { return 300 + 60*i }),
		"times with a zone":       arriving(events("a", 200, 0, 60), func(i float64) float64 { return 9*hour + 60*i }),
		"one slow producer": slices.Concat(zoneless("a", 600, hour, 20),
			arriving(zoneless("b", 20, 0, 600), func(i float64) float64 { return hour + 600*i })),
	} {
		t.Run(name, func(t *testing.T) {
			p := newDeployment(t, 3, 2)
			p.useProfile(`{zone: "Z"}`)
			slices.SortStableFunc(records, func(a, b fakeRecord) int { return a.timestamp.Compare(b.timestamp) })
			for some := range slices.Chunk(records, 50) {
				require.Empty(t, p.count(some...).Shifts)
			}
		})
	}
}

func TestProcessorsWithDifferentSourcesAreNoticed(t *testing.T) {
	p := newDeployment(t, 1, 2)
	require.Zero(t, p.count(wire("a", "CREATED", 1)).DifferSince)
	p.inputs[1].cfg.SourcesHash = 0 // an older release
	require.Zero(t, p.restart().DifferSince)
	p.inputs[1].cfg.SourcesHash = 2
	since := p.restart().DifferSince
	require.Equal(t, p.now.UnixNano(), since)
	p.now = p.now.Add(time.Hour)
	require.Equal(t, since, p.restart().DifferSince)
	p.inputs[1].cfg.SourcesHash = 1
	require.Zero(t, p.restart().DifferSince)

	p.sources[0].cfg.SourcesHash = 2 // of a processor without a partition of the input
	p.restart()
	require.NotZero(t, p.count(wire("b", "CREATED", 2*hour)).DifferSince)
	p.now = p.now.Add(6 * time.Minute)
	require.Zero(t, p.run().DifferSince)
}

func TestASourceThatNoProcessorHasIsListedWithItsOffsets(t *testing.T) {
	p := newDeployment(t, 2, 2)
	p.count(events("a", 21, 1, 1)...)
	p.inputs[0].cfg.Sources = []string{"parcels"}
	c := p.restart()
	require.Equal(t, []string{"parcels", "orders"}, c.Sources)
	require.Empty(t, c.Removed)

	p.inputs[1].cfg.Sources = []string{"parcels"}
	require.Equal(t, []model.SourceOffsets{
		{Source: "orders", TopicID: "orders-1", Partitions: []model.PartitionOffset{{Partition: 0, Next: 11}, {Partition: 1, Next: 10}}},
	}, p.restart().Removed)
	p.inputs[0].cfg.Sources = []string{"orders"}
	require.Empty(t, p.restart().Removed)
}

func TestEventsThatABrokerLostFromATransactionAreRecorded(t *testing.T) {
	for name, test := range map[string]struct {
		end  func(*source) // the attempt, after the end of the epoch
		lost bool
	}{
		"half committed":                {func(s *source) { s.commit() }, true},
		"half committed, attempt fails": {func(s *source) { s.crashAfterCommit() }, true},
		"aborted":                       {func(s *source) { s.crash() }, false},
	} {
		t.Run(name, func(t *testing.T) {
			p := newDeployment(t, 1, 2)
			p.count(events("a", 20, 1, 1)...)
			p.write(events("b", 20, 30, 1)...)
			p.sources[0].consume(20)
			p.sources[0].endEpoch()
			test.end(p.sources[0])
			p.lose = func(input int32) bool { return input == 1 }
			p.forward()
			p.lose = nil
			c := p.count(events("c", 20, 60, 1)...)
			if !test.lost {
				require.EqualValues(t, 60, liveOf(c))
				require.Empty(t, c.Incidents)
				return
			}
			require.Len(t, c.Incidents, 1)
			in := c.Incidents[0]
			require.Equal(t, model.Incident{Cause: model.CauseTransactionLost, Source: "orders", From: 20, To: in.To, Count: in.To - 20, At: p.now.UnixNano()}, in)
			require.LessOrEqual(t, in.To, int64(40))
			require.Less(t, liveOf(c), int64(60))
			require.GreaterOrEqual(t, liveOf(c)+in.Count, int64(60))
		})
	}
}

func TestAResetOfTheInputIsNoLostTransaction(t *testing.T) {
	p := newDeployment(t, 1, 1)
	p.count(events("a", 5, 1, 1)...)
	p.write(events("b", 5, 10, 1)...)
	p.sources[0].drain()
	for _, e := range p.fresh(p.sources[0].fakeRuntime, "delivery-events") {
		p.inputs[0].produce(p.recordOf(e))
	}
	p.inputs[0].reset(10)
	p.restart()
	c := p.count(events("c", 5, 20, 1)...)
	require.Len(t, c.Incidents, 1)
	require.Equal(t, model.CauseOffsetReset, c.Incidents[0].Cause)
}
