package processors_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/stored"
	"deliverystat/health/ledger"
	"deliverystat/health/warnings"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors/records"
)

func TestGoodEventsDoNotEndTheWarningAboutRejectedOnes(t *testing.T) {
	bothPaths(t, func(t *testing.T, p *deployment, topic string) {
		require.Empty(t, p.count(events("a", 97, 1, 0.1)...).Rejected)
		c := p.count(zoneless("bad", 3, 20, 0.1)...)
		want := []string{topic + "/invalid_time 3"}
		require.Equal(t, want, warned(c))
		require.Equal(t, []model.Rejected{{Source: topic, Reason: model.InvalidTime, Count: 3}}, c.Rejected)
		require.InDelta(t, 0.03, c.Rejections[0].Share, 0.001)

		require.Equal(t, want, warned(p.count(events("b", 2000, 30, 0.1)...)), "in the same hour")
		require.Equal(t, want, warned(p.restart()))
		require.Equal(t, want, warned(p.count(events("c", 140, 2*hour, hour)...)), "for six days")
		require.Equal(t, want, warned(p.restart()))

		c = p.count(events("d", 20, 8*day+60, 1)...)
		require.Empty(t, warned(c), "after --abandon-after plus --allowed-lateness")
		require.Empty(t, c.Rejected)
	})
}

func TestTheThresholdIsThreeEventsAndOnePercentOfAnHourOrADay(t *testing.T) {
	for name, test := range map[string]struct {
		records  []fakeRecord
		rejected int64
		warns    bool
	}{
		"two strays":              {zoneless("bad", 2, 1, 1), 2, false},
		"three of 300":            {slices.Concat(events("a", 297, 1, 1), zoneless("bad", 3, 400, 1)), 3, true},
		"three of 301":            {slices.Concat(events("a", 298, 1, 1), zoneless("bad", 3, 400, 1)), 3, false},
		"one bad hour of the day": {slices.Concat(events("a", 900, 1, 1), events("b", 50, 3*hour, 1), zoneless("bad", 3, 3*hour+60, 1)), 3, true},
		"one in each hour":        {slices.Concat(events("a", 100, 1, 100), zoneless("bad", 3, 3*hour+1, hour)), 3, true},
		"first of a new hour":     {slices.Concat(events("a", 3599, 1, 1), zoneless("bad", 3, hour+1, 1)), 3, false},
		"a small shop":            {zoneless("bad", 480, 1, 60), 480, true},
	} {
		t.Run(name, func(t *testing.T) {
			bothPaths(t, func(t *testing.T, p *deployment, _ string) {
				c := p.count(test.records...)
				require.Equal(t, test.rejected, outstanding(c))
				require.Equal(t, test.warns, len(c.Rejections) > 0, warned(c))
			})
		})
	}
}

func TestTheThresholdIsConfigurable(t *testing.T) {
	p := newDeployment(t, 1, 1)
	p.second.cfg.RejectedThreshold = 10
	p.restart()
	require.Empty(t, warned(p.count(slices.Concat(events("a", 91, 1, 1), zoneless("bad", 9, 100, 1))...)))
	require.Equal(t, []string{"orders/invalid_time 11"}, warned(p.count(zoneless("worse", 2, 200, 1)...)))
}

func TestEachTopicHasItsOwnShare(t *testing.T) {
	p := newDeployment(t, 12, 2)
	p.inputOf("a0").produce(slices.Repeat(events("a", 1, hour, 0), 5000)...)
	require.Equal(t, []string{"orders/invalid_time 12"}, warned(p.count(zoneless("bad", 12, hour-1200, 1)...)))
}

func TestAPartitionThatIsReadFirstDoesNotDecideTheShare(t *testing.T) {
	p := newDeployment(t, 2, 1)
	p.sources[0].input.records, p.now = zoneless("bad", 5, 500, 1), epochStart.Add(time.Hour)
	p.sources[1].input.records = events("a", 995, 1, 1)
	p.sources[0].drain()
	require.NotEmpty(t, warned(p.forward()))
	c := p.run()
	require.Empty(t, warned(c))
	require.EqualValues(t, 5, outstanding(c))
}

func TestAReplaySettlesEachEventOnce(t *testing.T) {
	p := newDeployment(t, 3, 2)
	garbage := []fakeRecord{fakeRecord{key: "x", value: []byte("{")}.arriving(200)}
	p.count(slices.Concat(zoneless("bad", 100, 1, 1), garbage)...)
	require.Equal(t, []string{"orders/invalid_time 100"}, warned(p.replay(p.letters())), "before the fix")

	p.useProfile(`{zone: "Z"}`)
	one := p.letters()[7:8]
	require.EqualValues(t, 100, outstanding(p.replay(one)))
	require.EqualValues(t, 100, outstanding(p.replay(one)), "the same one again")
	c := p.replay(p.letters())
	require.Empty(t, warned(c))
	require.Equal(t, []model.Rejected{{Source: "orders", Reason: model.Unreadable, Count: 1}}, c.Rejected)
	require.EqualValues(t, 100, liveOf(c))

	p.useProfile(`{zone: "Z"}`)
	fixed := slices.DeleteFunc(p.letters(), func(l letter) bool { return l.key != "x" })[:1]
	fixed[0].value = wire("x", "CREATED", 200).value
	require.Empty(t, p.replay(fixed).Rejected)
	require.Empty(t, warned(p.count(garbage...)), "a stray does not bring the warning back")
}

func TestGarbageBelowTheThresholdDoesNotKeepTheWarningOfARepairedRelease(t *testing.T) {
	p := newDeployment(t, 2, 2)
	garbage := slices.Repeat([]fakeRecord{fakeRecord{key: "x", value: []byte("{")}.arriving(1401)}, 7)
	require.Empty(t, warned(p.count(slices.Concat(events("a", 1400, 1, 1), garbage)...)))
	require.Equal(t, []string{"orders/invalid_time 200", "orders/unreadable 7"}, warned(p.count(zoneless("bad", 200, 1500, 1)...)))
	p.useProfile(`{zone: "Z"}`)
	c := p.replay(p.letters())
	require.Empty(t, warned(c))
	require.EqualValues(t, 7, outstanding(c))
}

func TestAReplayThatIsIgnoredIsSettled(t *testing.T) {
	p := newDeployment(t, 2, 2)
	p.count(zoneless("bad", 10, 1, 1)...)
	p.count(wire("a", "ASSIGNED", 20))
	p.useProfile("{except: {status: [CREATED]}}")
	require.Empty(t, p.replay(p.letters()).Rejected)
}

func TestAnEventInTheWrongPartitionIsSettledInTheRightOne(t *testing.T) {
	p := newDeployment(t, 0, 3)
	for _, r := range events("a", 60, 1, 1) {
		p.inputs[(p.inputOf(r.key).partition+1)%3].produce(r)
	}
	p.now = p.now.Add(time.Minute)
	require.Equal(t, []model.Rejected{{Reason: model.WrongPartition, Count: 60}}, p.run().Rejected)
	for range 2 {
		c := p.replay(p.letters())
		require.Empty(t, c.Rejected)
		require.EqualValues(t, 60, liveOf(c))
	}
}

func TestARewindNeitherDoublesNorHidesRejectedEvents(t *testing.T) {
	bothPaths(t, func(t *testing.T, p *deployment, topic string) {
		rewind := func() *model.Counts {
			for _, src := range p.sources {
				src.reset(0)
			}
			for i := 0; topic == "" && i < len(p.inputs); i++ {
				p.inputs[i].reset(0)
			}
			return p.restart()
		}
		p.count(slices.Concat(events("a", 9, 1, 1), zoneless("bad", 30, 20, 1))...)
		require.Equal(t, []string{topic + "/invalid_time 30"}, warned(rewind()))
		if topic != "" {
			p.useProfile(`{zone: "Z"}`)
			c := rewind()
			require.Empty(t, c.Rejected)
			require.EqualValues(t, 39, liveOf(c))
		}
	})
}

func TestABacklogThatArrivesTooLateIsOutstandingUnderItsSource(t *testing.T) {
	p := newDeployment(t, 2, 1)
	p.count(wire("a", "DELIVERED", 30))
	p.inputs[0].produce(wire("b", "CREATED", 60*hour))
	backlog := events("stuck", 5, 10, 1)
	for i := range backlog {
		backlog[i] = backlog[i].arriving(60*hour + 1) // as a connector stamps them
	}
	p.run()
	c := p.count(backlog...)
	require.Equal(t, []string{"orders/late 5"}, warned(c))
	require.Contains(t, warnings.Of(&warnings.Facts{Counts: c})[0].Detail, "deliverystat reconcile FILE --as-of=now --repair")
}

func TestAReplayThatComesTooLateKeepsAWarning(t *testing.T) {
	p := newDeployment(t, 2, 1)
	p.count(zoneless("bad", 5, 1, 1)...)
	p.count(wire("a", "DELIVERED", 30))
	p.count(events("busy", 1000, 60*hour, 1)...)
	p.useProfile(`{zone: "Z"}`)
	c := p.replay(p.letters())
	require.Equal(t, []model.Rejected{{Source: "orders", Reason: model.TooLate, Count: 5}}, c.Rejected)
	require.Equal(t, []string{"orders/late 5"}, warned(c))
}

func TestTheWarningIsRenewedOnlyByEventsThatWouldRaiseIt(t *testing.T) {
	p := newDeployment(t, 2, 2)
	raised := func(c *model.Counts) int64 { return c.Rejections[0].Incident().At }
	garbage := slices.Repeat([]fakeRecord{fakeRecord{key: "x", value: []byte("{")}.arriving(70)}, 20)
	first := raised(p.count(slices.Concat(zoneless("bad", 600, 1, 0.1), garbage)...))
	p.count(events("a", 1000, 100, 0.1)...)
	require.Equal(t, first, raised(p.count(zoneless("stray", 4, 300, 1)...)))
	p.useProfile(`{zone: "Z"}`)
	require.Equal(t, first, raised(p.replay(p.letters())), "after a partial repair")
	require.NotEqual(t, first, raised(p.count(slices.Repeat(garbage, 4)...)))
}

func TestAFewEarlierEventsDoNotLetLaterOnesEndTheWarning(t *testing.T) {
	bothPaths(t, func(t *testing.T, p *deployment, topic string) {
		p.count(slices.Concat(events("a", 50, 1, 1), zoneless("bad", 10, 60, 1))...)
		require.Equal(t, []string{topic + "/invalid_time 10"}, warned(p.count(slices.Concat(events("b", 6, 68, 0), events("c", 2000, 70, 0.1))...)))
	})
}

func TestARewindThatIsGivenUpKeepsTheBalance(t *testing.T) {
	p := newDeployment(t, 1, 2)
	p.count(slices.Concat(events("a", 9, 1, 1), zoneless("bad", 30, 20, 1))...)
	src := p.sources[0]
	src.reset(0)
	src.crash()
	src.step(3)
	require.Equal(t, []string{"orders/invalid_time 30"}, warned(p.forward()))
	src.reset(39)
	p.restart()
	require.Equal(t, []string{"orders/invalid_time 30"}, warned(p.count(events("b", 20, 60, 1)...)))
}

func TestARewindSettlesASourceThatNeverHadAnEvent(t *testing.T) {
	p := newDeployment(t, 1, 3)
	p.count(zoneless("bad", 1, 1, 1)...)
	p.useProfile(`{zone: "Z"}`)
	p.sources[0].reset(0)
	require.Empty(t, p.restart().Rejected)
}

// A count-per-status of an older release drops the activity of the tallies that it reads.
func TestEventsThatWereRejectedDuringAnUpgradeAreJudgedByTheirDay(t *testing.T) {
	for rejected, warns := range map[int]bool{400: true, 3: false} {
		p := newDeployment(t, 2, 2)
		p.count(events("a", 5, 1, 1)...)
		upgraded := p.second
		p.second = newSecondStage(t, 2)
		p.second.assign()
		p.count(zoneless("bad", rejected, 10, 0.1)...)
		p.second = upgraded
		p.restart()
		c := p.count(events("b", 1000, 100, 1)...)
		require.EqualValues(t, rejected, outstanding(c))
		require.Equal(t, warns, len(c.Rejections) > 0)
	}
}

func TestAFutureRecordTimestampCountsAsThePresent(t *testing.T) {
	p := newDeployment(t, 0, 1)
	p.inputs[0].produce(slices.Repeat([]fakeRecord{fakeRecord{key: "x", value: []byte("{")}.arriving(400 * day)}, 3)...)
	require.LessOrEqual(t, p.run().Rejections[0].Since, p.now.UnixNano())
}

func TestTheCheckpointRowOfTheCountsStaysSmall(t *testing.T) {
	testtier.Slow(t)
	p := newDeployment(t, 1, 1)
	p.inputs[0].cfg.Settings.AbandonAfter = 0
	p.inputs[0].cfg.AcceptNewMeaning = true
	p.restart()
	var records []fakeRecord
	for h := range 24 * 120 {
		records = slices.Concat(records, zoneless("bad", 3, float64(h)*hour, 1), events("a", 1, float64(h)*hour+5, 0))
		if h%240 == 239 {
			p.count(records...)
			records = nil
		}
	}
	c := p.restart()
	require.Equal(t, outstanding(c), c.Rejections[0].Count)
	require.InDelta(t, 96, outstanding(c)/72, 6, "90 days after the batch that booked them")
	require.Less(t, len(p.second.table[model.CheckpointRowKey]), 25_000)
}

func TestTheWarningSurvivesTheLossOfTheCountsTable(t *testing.T) {
	p := newDeployment(t, 2, 2)
	p.count(zoneless("bad", 10, 1, 1)...)
	p.second = newSecondStage(t, 2)
	require.Equal(t, []string{"orders/invalid_time 10"}, warned(p.restart()))
}

func TestTheEstimateOfAnOlderReleaseKeepsItsWarning(t *testing.T) {
	p := newDeployment(t, 1, 1)
	p.count(wire("a", "CREATED", 1))
	older := p.inputs[0].checkpointRow()
	older.Recent = []model.Recent{
		{Source: "orders", Period: sec(1) / int64(5*time.Minute), Events: 50, Rejected: []model.ReasonCount{{Reason: model.MissingField, Events: 40}}},
		{Period: sec(1) / int64(5*time.Minute), Events: 50, Rejected: []model.ReasonCount{{Reason: model.Unreadable, Events: 4}}},
	}
	p.inputs[0].table[model.CheckpointRowKey] = stored.AppendCheckpointRow(nil, older)
	for range 2 {
		c := p.restart()
		require.Equal(t, []model.Incident{{Cause: model.CauseBeforeUpgrade, Source: "orders", To: 40, Count: 40, At: sec(0)}}, c.Incidents)
		require.Empty(t, c.Rejected)
	}
}

// Anybody may write records without a value, with whatever headers.
func TestInvalidHeadersDoNotChangeTheBalance(t *testing.T) {
	invalid := &model.Report{
		Activity: []model.Activity{{Source: "\xff", Events: 1}},
		Series:   []model.Series{{ID: 1, Source: "a b", Reason: model.Future, Count: 9}, {ID: 2, Source: "a", Reason: "other", Count: 9}},
	}
	p := newDeployment(t, 0, 1)
	for _, key := range []string{records.HeaderSourceReport, ledger.Header} {
		for _, value := range [][]byte{nil, []byte("{}"), stored.AppendReport(nil, invalid), stored.AppendReport(nil, invalid)[:5]} {
			p.write(fakeRecord{more: []*kafka.Header{{Key: []byte(key), Value: value}}}.arriving(1))
		}
	}
	require.Equal(t, []int64{8}, p.run().Position.Next)
	require.Empty(t, p.inputs[0].checkpointRow().Rejected)
}

// Whatever crashes, and whatever is replayed how often: events = counted + outstanding.
func TestPropertyEveryEventIsCountedOrOutstanding(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := newDeployment(t, rapid.Int32Range(0, 3).Draw(t, "source partitions"), rapid.Int32Range(1, 3).Draw(t, "input partitions"))
		written := 0
		t.Repeat(map[string]func(*rapid.T){
			"write": func(t *rapid.T) {
				generate := rapid.SampledFrom([]func(string, int, float64, float64) []fakeRecord{events, zoneless}).Draw(t, "kind")
				n := rapid.IntRange(1, 6).Draw(t, "n")
				p.write(generate(fmt.Sprint(written, "-"), n, p.now.Sub(epochStart).Seconds()+float64(rapid.IntRange(0, 600).Draw(t, "pause")), 1)...)
				written += n
			},
			"crash": func(t *rapid.T) {
				for _, src := range p.sources {
					src.consume(rapid.IntRange(0, 5).Draw(t, "records"))
					if src.endEpoch(); rapid.Bool().Draw(t, "committed") {
						src.makeDurable()
					}
				}
				for _, f := range p.inputs {
					f.consume(rapid.IntRange(0, 5).Draw(t, "records"))
				}
				p.restart()
			},
			"replay": func(t *rapid.T) {
				var chosen []letter
				for _, l := range p.letters() {
					if choice := rapid.IntRange(0, 7).Draw(t, "choice"); choice < 2 && len(chosen) < 10 {
						if choice == 0 {
							l.value = wire(l.key, "CREATED", 0).value
						}
						chosen = append(chosen, l)
					}
				}
				p.replay(rapid.Permutation(chosen).Draw(t, "order"))
			},
			"count": func(t *rapid.T) {
				c := p.run()
				require.EqualValues(t, written, liveOf(c)+outstanding(c))
				require.Empty(t, c.Incidents)
			},
		})
	})
}

// reread marks records as the command of that name does.
func reread(input []fakeRecord, headers ...*kafka.Header) []fakeRecord {
	for i := range input {
		input[i].more = append(slices.Clip(headers), &kafka.Header{Key: []byte(records.HeaderReread), Value: []byte("orders/0/0/-1")})
	}
	return input
}

func report(r *model.Report) fakeRecord {
	return fakeRecord{more: []*kafka.Header{{Key: []byte(records.HeaderSourceReport), Value: stored.AppendReport(nil, r)}}}.arriving(100)
}

func TestRereadEventsDoNotLowerTheShareOfRejectedOnes(t *testing.T) {
	p := newDeployment(t, 0, 1)
	c := p.count(slices.Concat(reread(events("a", 1000, 1, 0.1)), zoneless("bad", 3, 200, 1))...)
	require.EqualValues(t, 1000, liveOf(c))
	require.Equal(t, []string{"/invalid_time 3"}, warned(c))
}

func TestARereadEventThatIsRejectedIsNotOutstandingTwice(t *testing.T) {
	p := newDeployment(t, 0, 1)
	records := reread(slices.Concat(zoneless("bad", 3, 1, 1), events("a", 1, 5, 1)))
	records[3].key = "other"
	c := p.count(records...)
	require.Len(t, p.letters(), 4)
	require.Empty(t, c.Rejected)
	require.Empty(t, c.Incidents)
}

func TestARepairEndsOnlyTheOccurrencesThatItCovers(t *testing.T) {
	p := newDeployment(t, 0, 1)
	records := events("a", 5, 1, 1)
	for i := range records {
		records[i].key = "other"
	}
	p.count(records...)
	repair := func(from, to, left, firstLeft int64) (found [][3]int64) {
		r := report(&model.Report{Repairs: []model.Repair{{Cause: model.CauseKeyMismatch, From: from, To: to, Left: left, FirstLeft: firstLeft}}})
		for _, in := range p.count(r, r).Incidents {
			found = append(found, [3]int64{in.From, in.To, in.Count})
		}
		return found
	}
	require.Equal(t, [][3]int64{{0, 5, 5}}, repair(1, 5, 0, 5), "the incident begins earlier")
	require.Equal(t, [][3]int64{{1, 5, 3}}, repair(0, 3, 1, 1), "one is left, and two came later")
	require.Empty(t, repair(1, 5, 0, 5))
}

func TestTheEventsOfAProducerWhoseClockIsFarBehindAreOutstanding(t *testing.T) {
	p := newDeployment(t, 0, 1)
	p.count(wire("a", "DELIVERED", 95*day))
	p.count(wire("b", "CREATED", 100*day))
	behind := events("x", 5, 60*day, 1)
	for i := range behind {
		behind[i] = behind[i].arriving(100 * day)
	}
	c := p.count(behind...)
	require.Len(t, p.letters(), 5)
	require.Equal(t, []string{"/late 5"}, warned(c))
}

func TestLostEndingsAreReportedForAsLongAsTheyCanChangeACount(t *testing.T) {
	p := newDeployment(t, 0, 1)
	p.inputs[0].cfg.Settings.RememberEndings, p.inputs[0].cfg.AcceptNewMeaning = 30*24*time.Hour, true
	p.count(wire("a", "CREATED", 0))
	row := p.inputs[0].checkpointRow()
	row.Incidents = []model.Incident{{Cause: model.CauseEndingsMissing, At: sec(0)}}
	p.inputs[0].table[model.CheckpointRowKey] = stored.AppendCheckpointRow(nil, row)
	p.restart()
	require.Equal(t, row.Incidents, p.count(wire("b", "CREATED", 38*day)).Incidents, "30 days of endings, and then 8 as for any event")
	require.Empty(t, p.count(wire("c", "CREATED", 38*day+1)).Incidents)
}
