package processors_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/health/comparison"
	"deliverystat/health/feed"
	"deliverystat/health/warnings"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors"
	"deliverystat/processors/records"
)

func clockAt(seconds float64) time.Time { return time.Unix(0, sec(seconds)).UTC() }

func bothCurrentPaths(t *testing.T, test func(t *testing.T, p *deployment, topic string)) {
	t.Helper()
	bothPaths(t, test)
}

// warningsAt describes the warnings of a response at a time.
func warningsAt(c *model.Counts, at float64) (all []string) {
	for _, w := range warnings.Of(&warnings.Facts{Counts: c, Now: clockAt(at)}) {
		parts := slices.DeleteFunc([]string{w.Type, w.Reason, w.Field, strconv.FormatInt(w.Count, 10)}, func(s string) bool { return s == "" || s == "0" })
		all = append(all, strings.Join(parts, " "))
	}
	return all
}

// parcels returns a new delivery every five minutes of [from, to), with more fields.
func parcels(from, to float64, more ...string) (all []fakeRecord) {
	for at := from; at < to; at += 300 {
		all = append(all, wire(fmt.Sprint("p", at), "CREATED", at, more...))
	}
	return all
}

func TestADeadFeedIsSilentUntilItsEventsAreRecentAgain(t *testing.T) {
	bothCurrentPaths(t, func(t *testing.T, p *deployment, topic string) {
		c := p.count(parcels(0, 3*day)...)
		require.Empty(t, warningsAt(c, 3*day+15*60))
		silent := warnings.Of(&warnings.Facts{Counts: c, Now: clockAt(3*day + 40*60)})
		require.Len(t, silent, 1)
		require.Contains(t, silent[0].Detail, "is 45 minutes old")
		silent[0].Detail, silent[0].Finding = "", ""
		require.Equal(t, model.Warning{Type: "source_silent", Source: topic, EventTime: clockAt(3*day - 300)}, silent[0])
		require.Equal(t, []string{"source_silent"}, warningsAt(p.restart(), 3*day+40*60))

		const now = 5 * day
		p.now = clockAt(now)
		p.inputOf("p0").produce(wire("p0", "PICKED_UP", now).corrected("reconcile", -1))
		c = p.run()
		require.Equal(t, []string{"source_silent"}, warningsAt(c, now), "a correction is no event of the feed")
		present := warnings.Incidents(&warnings.Facts{Counts: c, Now: clockAt(now)})

		replay := func(from, to float64) (late []fakeRecord) {
			for _, r := range parcels(from, to) {
				late = append(late, r.arriving(now))
			}
			return late
		}
		c = p.count(replay(3*day, now-3*hour)...)
		require.Equal(t, []string{"source_silent"}, warningsAt(c, now))
		require.Equal(t, present, warnings.Incidents(&warnings.Facts{Counts: c, Now: clockAt(now)}), "so an acknowledgment lasts")
		c = p.count(replay(now-3*hour, now)...)
		require.Empty(t, warningsAt(c, now))
		next := warnings.Incidents(&warnings.Facts{Counts: c, Now: clockAt(now + 2*day)})
		require.Len(t, next, 1)
		require.NotEqual(t, present, next, "the next silence is another")
	})
}

func TestAFeedWithLessThanTwoDaysOfPastIsNotJudged(t *testing.T) {
	p := newDeployment(t, 1, 1)
	require.Empty(t, warningsAt(p.count(parcels(0, 47*hour)...), 5*day))
	require.Equal(t, []string{"source_silent"}, warningsAt(p.count(parcels(47*hour, 49*hour)...), 50*hour))
}

func TestATestEventFromBeforeTheFeedWentLiveDoesNotHideItsSilence(t *testing.T) {
	c := newDeployment(t, 1, 1).count(slices.Concat(events("test", 3, 0, 1), parcels(5*day, 8*day))...)
	require.Equal(t, []string{"source_silent"}, warningsAt(c, 8*day+hour))
}

func TestMonthsOfBacklogInOneEpochLeaveTheirLastWeeks(t *testing.T) {
	c := newDeployment(t, 1, 1).count(events("a", 8000, 0, hour/2)...)
	require.Empty(t, warningsAt(c, 4000*hour+hour))
	require.Equal(t, []string{"source_silent"}, warningsAt(c, 4000*hour+14*hour))
}

func TestAFeedWhoseEventsAreStillUnreadIsNotSilent(t *testing.T) {
	c := newDeployment(t, 1, 1).count(parcels(0, 3*day)...)
	for readUntil, want := range map[time.Time]int{{}: 0, clockAt(3 * day): 0, clockAt(3*day + hour): 1} {
		facts := &warnings.Facts{Counts: c, Now: clockAt(4 * day), ReadUntil: func(string) time.Time { return readUntil }, Cache: &warnings.Cache{}}
		require.Len(t, warnings.Of(facts), want, readUntil)
		facts.ReadUntil = func(string) time.Time { return facts.Now }
		require.Len(t, warnings.Of(facts), 1, "as soon as it has been read")
	}
}

func TestASilenceIsJudgedOnceForTheSameSecondAndCounts(t *testing.T) {
	p, judged := newDeployment(t, 1, 1), 0
	facts := &warnings.Facts{Counts: p.count(parcels(0, 3*day)...), Now: clockAt(4 * day), Cache: &warnings.Cache{}}
	facts.ReadUntil = func(string) time.Time { judged++; return facts.Now }
	for _, step := range []struct {
		after  float64
		judged int
	}{{0, 1}, {0.5, 1}, {1, 2}} {
		facts.Now = clockAt(4*day + step.after)
		require.Len(t, warnings.Of(facts), 1)
		require.Equal(t, step.judged, judged, step.after)
	}
	facts.Counts = p.count(parcels(3*day, 4*day+1)...)
	require.Empty(t, warnings.Of(facts), "new counts are judged at once")
}

func TestIgnoredRecordsAreJudgedByThePastOrElseByWorkingTime(t *testing.T) {
	pings := func(from, to float64) (all []fakeRecord) {
		for at := from; at < to; at += 600 {
			all = append(all, wire("ping", "PING", at))
		}
		return all
	}
	p := newDeployment(t, 1, 1)
	p.useProfile("{except: {status: [PING]}}")
	both := p.count(slices.Concat(parcels(0, 3*day), pings(3*day, 3*day+hour))...)
	require.Equal(t, []string{"source_silent", "events_ignored"}, warningsAt(both, 3*day+hour))
	require.Len(t, slices.Compact(warnings.Incidents(&warnings.Facts{Counts: both, Now: clockAt(3*day + hour)})), 1, "one acknowledgment covers both")

	p = newDeployment(t, 1, 1)
	p.useProfile("{except: {status: [PING]}}")
	c := p.count(slices.Concat(events("a", 100, 0, 1), pings(hour, 30*hour))...)
	require.Equal(t, []string{"events_ignored"}, warningsAt(c, 30*hour))
	tuesdaysOff := model.NewCalendar(time.UTC, func(date time.Time) bool { return date.Weekday() != time.Tuesday })
	require.Empty(t, warnings.Of(&warnings.Facts{Counts: c, Now: clockAt(30 * hour), Calendar: tuesdaysOff}))
}

func TestThePastIsRarelyWrittenAndARestartForgetsNothing(t *testing.T) {
	testtier.Slow(t)
	p := newDeployment(t, 0, 1)
	p.count(parcels(0, 21*day)...)
	writes := func() (n int) {
		for _, e := range p.second.log {
			if e.Key == feed.PastKey() {
				n++
			}
		}
		return n
	}
	before := writes()
	require.Positive(t, before)
	var c *model.Counts
	for _, r := range parcels(21*day, 22*day) {
		c = p.count(r)
	}
	require.InDelta(t, 2, writes()-before, 1, "in 288 commits")
	require.Equal(t, c.Topics, p.restart().Topics)
}

func TestAFieldThatMostDeliveriesHadIsMissedUntilNoneIsAffected(t *testing.T) {
	promise := clockAt(30 * day).Format(time.RFC3339)
	for field, value := range map[string]string{"region": "seoul", "promised_by": promise, "starts_at": clockAt(0).Format(time.RFC3339)} {
		t.Run(field, func(t *testing.T) {
			bothCurrentPaths(t, func(t *testing.T, p *deployment, _ string) {
				const renamed, fixed = 3 * day, 3*day + 8*hour
				require.Empty(t, warningsAt(p.count(slices.Concat(parcels(0, renamed, field, value), parcels(renamed, renamed+hour))...), renamed+hour))
				want := []string{"field_missing absent " + field + " 96"}
				c := p.count(parcels(renamed+hour, fixed, "new_name", value)...)
				require.Equal(t, want, warningsAt(c, fixed))
				require.Equal(t, want, warningsAt(p.restart(), fixed))
				require.Equal(t, want, warningsAt(p.count(parcels(fixed, 10*day, field, value)...), 10*day), "those deliveries still lack it")
				if field != "starts_at" { // a scheduled delivery is live for longer
					want = nil
				}
				require.Equal(t, want, warningsAt(p.count(parcels(10*day, 12*day, field, value)...), 12*day))
			})
		})
	}
}

func TestAnAbsenceKeepsItsIncidentWhenItHasBecomeUsual(t *testing.T) {
	p := newDeployment(t, 0, 1)
	first := p.count(slices.Concat(parcels(0, 3*day, "region", "seoul"), parcels(3*day, 4*day))...).Topics[0].Feed.Fields
	p.count(parcels(4*day, 17*day)...)
	later := p.count(parcels(17*day, 30*day)...).Topics[0].Feed.Fields
	require.Len(t, later, 1)
	require.Equal(t, first[0].At, later[0].At)
}

func TestAFieldIsNotMissedWhenItsAbsenceIsOrdinary(t *testing.T) {
	seoul := []string{"region", "seoul"}
	each := func(days int, ofDay func(from float64) []fakeRecord) (all []fakeRecord) {
		for d := range days {
			all = append(all, ofDay(float64(d)*day)...)
		}
		slices.SortStableFunc(all, func(a, b fakeRecord) int { return a.timestamp.Compare(b.timestamp) })
		return all
	}
	for name, records := range map[string][]fakeRecord{
		"not counted": slices.Concat(parcels(0, 3*day, "store_id", "s1"), parcels(3*day, 4*day)),
		"a minority": slices.Concat(each(3, func(d float64) []fakeRecord {
			return append(parcels(d, d+day, seoul...), events(fmt.Sprint(d), 576, d+1, 150)...)
		}), parcels(3*day, 4*day)),
		"every night": each(5, func(d float64) []fakeRecord {
			return append(parcels(d, d+16*hour, seoul...), parcels(d+16*hour, d+day)...)
		}),
		"one upload":    slices.Concat(parcels(0, 3*day, seoul...), events("upload", 900, 3*day-hour-450, 1)),
		"the first day": slices.Concat(parcels(0, day, seoul...), parcels(day, 2*day)),
		"in a later event": each(5, func(d float64) (all []fakeRecord) {
			for _, r := range parcels(d, d+12*hour) {
				all = append(all, r, wire(r.key, "PICKED_UP", r.timestamp.Sub(epochStart).Seconds()+3*hour, seoul...))
			}
			return all
		}),
	} {
		t.Run(name, func(t *testing.T) {
			p := newDeployment(t, 0, 1)
			for part := range slices.Chunk(records, 30) {
				require.Empty(t, warningsAt(p.count(part...), 0), "at %v", p.now)
			}
		})
	}
}

func TestUnreadableValuesWarnFromTheFirstDayByTheThreshold(t *testing.T) {
	promised := func(n int, from float64, value string) (all []fakeRecord) {
		for i := range n {
			all = append(all, wire(fmt.Sprint(from, "-", i), "CREATED", from+float64(i)/10, "promised_by", value))
		}
		return all
	}
	const good, zoneless = "2026-12-01T10:00:00Z", "2026-12-01T10:00:00"
	bothCurrentPaths(t, func(t *testing.T, p *deployment, _ string) {
		require.Empty(t, warningsAt(p.count(slices.Concat(promised(400, 0, good), promised(3, 100, zoneless))...), 0), "0.7%")
		c := p.count(promised(2, 200, zoneless)...)
		want := []string{"field_missing unreadable promised_by 5"}
		require.Equal(t, want, warningsAt(c, 0))
		few := warnings.Incidents(&warnings.Facts{Counts: c})
		require.Equal(t, want, warningsAt(p.count(promised(2000, 300, good)...), 0), "good events do not end it")
		detail := warnings.Of(&warnings.Facts{Counts: p.restart()})[0].Detail
		require.Contains(t, detail, "has no time zone")
		require.Contains(t, detail, "deliverystat reread")

		many := warnings.Incidents(&warnings.Facts{Counts: p.count(promised(500, 600, zoneless)...)})
		require.Equal(t, few[0].At, many[0].At)
		require.NotEqual(t, few[0].To, many[0].To, "an acknowledgment of a few does not cover a flood")
	})
}

func TestAnUnreadableFieldIsNotAlsoAbsent(t *testing.T) {
	c := newDeployment(t, 1, 1).count(slices.Concat(parcels(0, 3*day, "promised_by", "2026-12-10T10:00:00Z"), parcels(3*day, 4*day, "promised_by", "soon"))...)
	require.Equal(t, []string{"field_missing unreadable promised_by 288"}, warningsAt(c, 0))
}

func TestTenDeliveriesWithOneUnknownStatusForAnHourWarn(t *testing.T) {
	unknown := func(name string, n int, at float64) (all []fakeRecord) {
		for i := range n {
			all = append(all, wire(fmt.Sprint(name, at, i), name, at))
		}
		return all
	}
	p := newDeployment(t, 0, 3)
	require.Empty(t, warningsAt(p.count(slices.Concat(events("a", 1000, 0, 1), unknown("AT_NEIGHBOR", 9, 1000), unknown("AT_HUB", 8, 1000), unknown("UNKNOWN", 12, 1000), unknown("AT_NEIGHBOR", 1, 2000))...), 0))
	p.now = clockAt(1000 + hour + 60)
	require.Empty(t, warningsAt(p.run(), 0), "nine for an hour; and no profile helps if the producer itself says UNKNOWN")
	p.now = clockAt(2000 + hour + 60)
	for _, c := range []*model.Counts{p.run(), p.restart()} {
		require.Equal(t, []string{"unknown_statuses 30"}, warningsAt(c, 0))
		require.Equal(t, []string{"UNKNOWN", "AT_NEIGHBOR", "AT_HUB"}, warnings.Of(&warnings.Facts{Counts: c})[0].Statuses)
	}
	require.Empty(t, warningsAt(p.count(wire(fmt.Sprint("AT_NEIGHBOR", 2000.0, 0), "DELIVERED", 6000)), 0))
	require.Empty(t, p.count(events("b", 30, 8*day, 1)...).Unknown, "they were abandoned")
}

func TestARejectedListCountsAsItsEventsAndIsSettledAsAWhole(t *testing.T) {
	list := func(n int) fakeRecord {
		r := wire("list", "CREATED", 600)
		r.value = []byte(strings.Replace(string(r.value), `"list"`, `["x"`+strings.Repeat(`,"x"`, n-1)+`]`, 1))
		return r
	}
	bothCurrentPaths(t, func(t *testing.T, p *deployment, _ string) {
		c := p.count(append(events("a", 500, 0, 1), list(10_001))...)
		require.EqualValues(t, 10_001, outstanding(c))
		require.Equal(t, []string{"events_refused unreadable 10001"}, warningsAt(c, 0))
		letters := p.letters()
		require.Len(t, letters, 1)
		require.EqualValues(t, 10_001, outstanding(p.replay(letters)), "it is rejected again")
		letters[0].value = wire("list", "CREATED", 600).value
		require.Zero(t, outstanding(p.replay(letters)))
	})
}

func TestRejectedEventsOfAFeedWithStartTimesStayWhileAnOrderCouldBeLive(t *testing.T) {
	start := clockAt(15 * day).Format(time.RFC3339)
	for name, test := range map[string]struct{ rejected, others []string }{
		"they have one":   {rejected: []string{"starts_at", start}},
		"others have one": {others: []string{"starts_at", start}},
	} {
		t.Run(name, func(t *testing.T) {
			bothCurrentPaths(t, func(t *testing.T, p *deployment, _ string) {
				var records []fakeRecord
				for i := range 7 {
					records = append(records, wire(fmt.Sprint("o", i), "", 1, test.rejected...), wire(fmt.Sprint("s", i), "CREATED", 1, test.others...))
				}
				p.count(records...)
				p.restart()
				require.Equal(t, []string{"events_refused missing_field 7"}, warningsAt(p.count(events("a", 20, 37*day, 1)...), 0))
				require.Zero(t, outstanding(p.count(events("b", 20, 38*day+60, 1)...)))
			})
		})
	}
}

func TestAnEventThatALongMaxFutureAdmitsMovesStreamTimeWithAWarning(t *testing.T) {
	p := newDeployment(t, 0, 1, func(s *counting.Settings) { s.MaxFuture = 72 * time.Hour })
	require.Empty(t, warningsAt(p.count(wire("a", "CREATED", 50*60).arriving(0)), 0))
	require.Equal(t, []string{"stream_time_ahead future_event 1"}, warningsAt(p.count(wire("b", "CREATED", 70*hour).arriving(0)), 0))
}

// olderRelease rewrites the checkpoint row of the counts as a release that does not know the feeds.
func (p *deployment) olderRelease() {
	row, err := stored.ReadCountsCheckpointRow(p.second.table[model.CheckpointRowKey])
	require.NoError(p.t, err)
	for i := range row.Topics {
		row.Topics[i].Feed = model.Feed{}
	}
	p.second.table[model.CheckpointRowKey] = stored.AppendCountsCheckpointRow(nil, row)
}

func TestAfterARollbackThePastIsLearnedAnew(t *testing.T) {
	p := newDeployment(t, 0, 1)
	p.count(parcels(0, 3*day)...)
	p.olderRelease()
	require.Empty(t, warningsAt(p.restart(), 4*day), "it has not recorded what arrived meanwhile")
	require.Empty(t, warningsAt(p.count(wire("a", "CREATED", 4*day)), 6*day))
	require.Equal(t, []string{"source_silent"}, warningsAt(p.count(parcels(4*day, 7*day)...), 8*day))
}

func TestEventsThatAnOlderReleaseHasReadAreNoSilence(t *testing.T) {
	p := newDeployment(t, 0, 1)
	p.count(parcels(0, 3*day)...)
	input := p.inputs[0]
	p.write(parcels(3*day, 3*day+2*hour)...)
	input.drain()
	for _, e := range p.fresh(input.fakeRuntime, input.cfg.Topics.Tallies) {
		tally, err := stored.ReadTally(e.Value)
		require.NoError(t, err)
		for i := range tally.Activity {
			tally.Activity[i].Traffic = model.Traffic{}
		}
		p.second.feedRaw(e.Key, stored.AppendTally(nil, tally))
	}
	c := p.run()
	require.Empty(t, warningsAt(c, 3*day+2*hour))
	require.Equal(t, []string{"source_silent"}, warningsAt(c, 3*day+3*hour))
}

func TestOnlyTheFirstPartOfATallyHasItsActivity(t *testing.T) {
	tally := &model.Tally{Activity: []model.Activity{{Events: 1}}, Scopes: []model.ScopeCounts{{Scope: "region=a"}, {Scope: "region=b"}}}
	parts := processors.SplitTally(tally, 1)
	require.Len(t, parts, 2)
	require.Equal(t, [][]model.Activity{{{Events: 1}}, nil}, [][]model.Activity{parts[0].Activity, parts[1].Activity})
}

func TestASettlementInAnotherPartitionOutlivesTheScheduledEventThatItSettles(t *testing.T) {
	p := newDeployment(t, 0, 2)
	misplaced := wire("a", "CREATED", 1, "starts_at", clockAt(15*day).Format(time.RFC3339))
	p.inputs[1-p.inputOf("a").partition].produce(misplaced)
	require.EqualValues(t, 1, outstanding(p.run()))
	letters := p.letters()
	letters[0].value = wire("a", "CREATED", 1).value
	require.Zero(t, outstanding(p.replay(letters)))
	require.Zero(t, outstanding(p.count(events("b", 20, 20*day, 1)...)))
}

func TestSkippedEventsOfAFeedWithStartTimesAreReportedWhileAnOrderCouldBeLive(t *testing.T) {
	p := newDeployment(t, 0, 1)
	p.count(wire("a", "CREATED", 1, "starts_at", clockAt(15*day).Format(time.RFC3339)))
	p.write(events("skipped", 5, 2, 1)...)
	p.inputs[0].reset(6)
	p.restart()
	require.Equal(t, []string{"events_skipped offset_reset 5"}, warningsAt(p.count(events("b", 1, 37*day, 1)...), 0))
	require.Empty(t, warningsAt(p.count(events("c", 1, 39*day, 1)...), 0))
}

func TestAFieldThatASecondSourceAddsIsMissedToo(t *testing.T) {
	p := newDeployment(t, 0, 1)
	send := func(from, to float64, more ...string) *model.Counts {
		for _, r := range parcels(from, to) {
			scan := wire(r.key, "PICKED_UP", r.timestamp.Sub(epochStart).Seconds()+60, more...)
			scan.more = []*kafka.Header{{Key: []byte(records.HeaderSourceTopic), Value: []byte("carrier")}}
			scan.more = append(scan.more, &kafka.Header{Key: []byte(records.HeaderSourceReport), Value: stored.AppendReport(nil, &model.Report{
				Activity: []model.Activity{{Source: "carrier", Start: scan.timestamp.Unix() / 3600, Events: 1, First: scan.timestamp.UnixMilli(), Last: scan.timestamp.UnixMilli()}},
			})}, &kafka.Header{Key: []byte(records.HeaderSourceCheckpoint), Value: stored.AppendSourceCheckpoint(nil, &model.SourceCheckpoint{Source: "carrier"})})
			p.write(r, scan)
		}
		return p.run()
	}
	require.Empty(t, warningsAt(send(0, 3*day, "region", "seoul"), 0))
	c := send(3*day, 3*day+8*hour)
	require.Equal(t, []string{"field_missing absent region 96"}, warningsAt(c, 0))
	require.Equal(t, "carrier", warnings.Of(&warnings.Facts{Counts: c})[0].Source)
}

func TestAnAbsenceEndsWhenItsDeliveriesGetTheFieldLater(t *testing.T) {
	p := newDeployment(t, 0, 1)
	waiting := parcels(3*day, 3*day+8*hour)
	require.Len(t, warningsAt(p.count(append(parcels(0, 3*day, "region", "seoul"), waiting...)...), 0), 1)
	for i, r := range waiting {
		waiting[i] = wire(r.key, "ASSIGNED", 3*day+8*hour, "region", "seoul")
	}
	require.Len(t, warningsAt(p.count(waiting[:48]...), 0), 1)
	require.Empty(t, warningsAt(p.count(waiting[48:]...), 0))
}

// trips returns a delivery every five minutes of [from, to). Each is assigned with a region after 10 minutes, and delivered after 50.
func trips(from, to float64) (all []fakeRecord) {
	for at := from; at < to; at += 300 {
		id := fmt.Sprint("t", at)
		all = append(all, wire(id, "CREATED", at), wire(id, "ASSIGNED", at+600, "region", "seoul"), wire(id, "DELIVERED", at+3000))
	}
	slices.SortStableFunc(all, func(a, b fakeRecord) int { return a.timestamp.Compare(b.timestamp) })
	return all
}

// within returns the records whose timestamps are in [from, to).
func within(records []fakeRecord, from, to float64) []fakeRecord {
	return slices.DeleteFunc(slices.Clone(records), func(r fakeRecord) bool {
		return r.timestamp.Before(clockAt(from)) || !r.timestamp.Before(clockAt(to))
	})
}

func TestOneCurrentEventDoesNotEndAnOutage(t *testing.T) {
	const stop, resumed = 3 * day, 3*day + 3*hour
	all := trips(0, 4*day)
	for name, repair := range map[string]func() []fakeRecord{
		"backlog": func() (late []fakeRecord) {
			for _, r := range within(all, stop, resumed) {
				late = append(late, r.arriving(resumed+60))
			}
			return late
		},
		"reconcile": func() (corrections []fakeRecord) {
			for at := float64(stop - 3000); at < stop; at += 300 {
				corrections = append(corrections, wire(fmt.Sprint("t", at), "DELIVERED", at+3000).arriving(resumed+60))
			}
			return corrections
		},
	} {
		t.Run(name, func(t *testing.T) {
			bothCurrentPaths(t, func(t *testing.T, p *deployment, _ string) {
				c := p.count(within(all, 0, stop)...)
				require.Equal(t, []string{"source_silent"}, warningsAt(c, resumed))
				silence := warnings.Incidents(&warnings.Facts{Counts: c, Now: clockAt(resumed)})

				c = p.count(wire("new", "CREATED", resumed))
				require.Equal(t, []string{"source_gap 10"}, warningsAt(c, resumed))
				require.Equal(t, []string{"source_gap 10"}, warningsAt(p.restart(), resumed))
				require.Equal(t, silence, warnings.Incidents(&warnings.Facts{Counts: c, Now: clockAt(resumed)}), "an expected silence leaves no gap")
				behind := func(string) time.Time { return clockAt(stop) }
				require.Empty(t, warnings.Of(&warnings.Facts{Counts: c, Now: clockAt(resumed), ReadUntil: behind}), "other partitions may still fill it")
				clean := &comparison.Record{CleanAt: clockAt(resumed + 30)}
				require.Empty(t, warnings.Of(&warnings.Facts{Counts: c, Now: clockAt(resumed + 60), Comparison: clean}))

				require.Empty(t, warningsAt(p.count(repair()...), resumed+60))
			})
		})
	}
}

func TestAGapThatIsAcknowledgedAfterItsRepairDoesNotWarnAgain(t *testing.T) {
	const stop, resumed = 3 * day, 3*day + 3*hour
	p := newDeployment(t, 0, 1)
	p.count(within(trips(0, stop), 0, stop)...)
	require.Equal(t, []string{"source_gap 10"}, warningsAt(p.count(wire("new", "CREATED", resumed)), resumed))
	var corrections, lateDeliveries []fakeRecord
	for at := float64(stop - 3000); at < stop; at += 300 {
		corrections = append(corrections, wire(fmt.Sprint("t", at), "DELIVERED", at+3000).arriving(resumed+60))
		lateDeliveries = append(lateDeliveries, wire(fmt.Sprint("late", at), "CREATED", at-5*hour).arriving(resumed+120))
	}
	repaired := &warnings.Facts{Counts: p.count(corrections...), Now: clockAt(resumed + 60)}
	require.Empty(t, warnings.Of(repaired))

	acknowledged := warnings.IncidentsOf(repaired, warnings.SourceGap)

	require.Len(t, acknowledged, 1)
	require.Equal(t, acknowledged, warnings.Incidents(repaired), "so that acknowledging another warning keeps this acknowledgment")
	behind := &warnings.Facts{Counts: repaired.Counts, Now: repaired.Now, ReadUntil: func(string) time.Time { return clockAt(stop) }}
	require.Empty(t, warnings.IncidentsOf(behind, warnings.SourceGap), "a gap cannot be acknowledged before it is judged")
	require.Equal(t, acknowledged, warnings.Incidents(behind), "but it keeps its acknowledgment")
	c := p.count(lateDeliveries...)
	require.Equal(t, []string{"source_gap 10"}, warningsAt(c, resumed+120), "without the acknowledgment")
	isAcknowledged := func(in *model.Incident) bool { return slices.Contains(acknowledged, *in) }
	require.Empty(t, warnings.Of(&warnings.Facts{Counts: c, Now: clockAt(resumed + 120), Acknowledged: isAcknowledged}))
}

func TestAGapEndsWhenItsDeliveriesAreAbandoned(t *testing.T) {
	const stop, resumed = 3 * day, 3*day + 3*hour
	p := newDeployment(t, 0, 1)
	p.count(within(trips(0, stop), 0, stop)...)
	require.Equal(t, []string{"source_gap 10"}, warningsAt(p.count(within(trips(resumed, 9*day), 0, 9*day)...), 9*day))
	require.Empty(t, warningsAt(p.count(within(trips(9*day, 11*day), 0, 11*day)...), 11*day))
}

func TestALargePartitionRepeatsItsSampleWhenItIsIdle(t *testing.T) {
	p := newDeployment(t, 0, 1)
	p.count(events("a", 1000, 0, 0)...)
	require.EqualValues(t, 1000, feed.Live(p.count(wire("b", "CREATED", 1)).LastEvents), "one record is not worth a scan")
	p.now = clockAt(20)
	require.EqualValues(t, 1001, feed.Live(p.run().LastEvents))
}

func TestADeliveryThatWaitsForAStepDoesNotLackItsField(t *testing.T) {
	const storm, calm = 3 * day, 3*day + 4*hour
	before := within(trips(0, storm), 0, storm)
	during := func(status string) []fakeRecord {
		var all []fakeRecord
		for at := float64(storm); at < calm; at += 300 {
			id := fmt.Sprint("s", at)
			all = append(all, wire(id, "CREATED", at), wire(id, status, at+60))
		}
		return all
	}
	for status, want := range map[string][]string{
		"CREATED":   nil,
		"CANCELLED": nil,
		"ASSIGNED":  {"field_missing absent region 48"},
		"PICKED_UP": {"field_missing absent region 48"}, // the producer has dropped the step
	} {
		t.Run(status, func(t *testing.T) {
			p := newDeployment(t, 0, 1)
			p.count(before...)
			p.restart()
			require.Equal(t, want, warningsAt(p.count(during(status)...), 0))
		})
	}
}

func TestTheCountsSayWhenTheProcessorsHaveSeenASilence(t *testing.T) {
	p := newDeployment(t, 0, 1)
	p.count(parcels(0, 3*day)...)
	p.now = clockAt(3*day + 10*60)
	require.Zero(t, p.run().Topics[0].Feed.SilentAt)
	p.now = clockAt(3*day + hour)
	require.Equal(t, p.now.UnixMilli(), p.run().Topics[0].Feed.SilentAt)
	require.Zero(t, p.count(wire("a", "CREATED", 3*day+2*hour)).Topics[0].Feed.SilentAt)
}
