package reread

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/kafka"
	"deliverystat/model"
)

// release is the counting rules of a release: the marks of its built-in profile, and the rules that it lacks.
type release struct {
	marks string
	lacks counting.AddedRules
}

// upgrade gives the table the rules of a release, which raises no warning.
func (w *world) upgrade(to release) {
	p, err := input.ParseProfile([]byte("name: p\n" + to.marks))
	require.NoError(w.t, err)
	w.decoder, err = p.NewDecoder(input.FormatAuto)
	require.NoError(w.t, err)
	w.settings = counting.DefaultSettings()
	w.settings.Lifecycle, w.settings.Lacks = p.Lifecycle(), to.lacks
	w.settings.SetDecoder(w.decoder)
	if w.table == nil {
		w.startTable()
	} else {
		w.switchTable()
	}
}

// sendEvent sends an event such as "a DELIVERED 1 Kim", with the hour and the courier. Its record has the given hour.
func (w *world) sendEvent(text string, arrives int) {
	var id, status, courier string
	var hour int
	_, _ = fmt.Sscan(text, &id, &status, &hour, &courier) // the courier is optional
	at := func(hour int) time.Time { return time.Date(2025, 11, 1, hour, 0, 0, 0, time.UTC) }
	value := fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%q,"deliverystat_attr_courier":%q}`,
		id, status, at(hour).Format(time.RFC3339), courier)
	w.pending = append(w.pending, sourceRecord{Record: kafka.Record{Key: []byte(id), Value: value, Timestamp: at(max(hour, arrives))}})
	w.arrive(1)
}

func TestAfterAnUpgradeEvictedDeliveriesGetTheNewRulesOnce(t *testing.T) {
	const final, protected = "final: [DELIVERED]", "protect: {DELIVERED: 6h}"
	for name, c := range map[string]struct {
		former  release
		events  string
		expired int    // records that Kafka has deleted
		want    string // the ending after the run; "" if the run publishes nothing
	}{
		"an outcome is no longer final":         {release{marks: final}, "a DELIVERED 1, a RETURNED 2", 0, "RETURNED from 1"},
		"also without the first event":          {release{marks: final}, "a CREATED 0, a DELIVERED 1, a RETURNED 2", 1, "RETURNED from 0"},
		"a delivery that no rule concerns":      {release{final, counting.AllAddedRules}, "a CREATED 0 Kim, a DELIVERED 1", 0, ""},
		"an overruled scan has set the courier": {release{protected, counting.ProtectedValues}, "a DELIVERED 1 Kim, a DELIVERING 2 Lee", 0, "DELIVERED from 1 Kim"},
		"the scan has preceded the closing":     {release{marks: protected}, "a ASSIGNED 0 Kim, a DELIVERING 2 Lee, a DELIVERED 1", 0, "DELIVERED from 0 Kim"},
		"an unlisted status has split the attempts": {
			release{protected, counting.ContinuedAttempts | counting.OverruledEvents}, "a CREATED 0, a FAILED 1, a RESCHEDULED 30, a DELIVERED 31", 0, "DELIVERED from 0",
		},
		"and Kafka has deleted the first event": {
			release{protected, counting.ContinuedAttempts | counting.OverruledEvents}, "a CREATED 0 Kim, a FAILED 1, a RESCHEDULED 30, a DELIVERED 31", 1, "DELIVERED from 0 Kim",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := &world{Rand: rand.New(rand.NewPCG(1, 1)), t: t, rt: t, ids: map[string]bool{}, direct: true}
			w.upgrade(c.former)
			for event := range strings.SplitSeq(c.events, ", ") {
				w.sendEvent(event, 2)
			}
			w.sendEvent("b CREATED 100", 0)
			require.NotNil(t, w.table.Ending("a"))
			w.upgrade(release{marks: protected})
			w.inputStart = c.expired

			first := w.begin()

			require.Equal(t, c.want != "", len(first.batch.Pending) > 0)
			require.Zero(t, first.report.StaleSummaries)
			w.finish(first, completed)
			if ending := w.table.Ending("a"); c.want != "" {
				require.Equal(t, c.want, strings.TrimSpace(fmt.Sprint(w.settings.Lifecycle.Name(ending.Latest.Status),
					" from ", time.Unix(0, ending.OpenedAt()).UTC().Hour(), " ", ending.Attributes.Get("courier"))))
			}
			require.Empty(t, w.begin().batch.Pending, "a second run")
		})
	}
}

func TestAfterAChangeOfTheMarksClosedDeliveriesGetTheirArrivalOnce(t *testing.T) {
	for name, c := range map[string]struct {
		former release
		now    int // the hour of stream time
	}{
		"a row":                    {release{marks: "extends: built-in"}, 3},
		"an ending":                {release{marks: "extends: built-in"}, 100},
		"a row after an upgrade":   {release{"extends: built-in", counting.Arrivals}, 3},
		"an ending after the same": {release{"extends: built-in", counting.Arrivals}, 100},
	} {
		t.Run(name, func(t *testing.T) {
			w := &world{Rand: rand.New(rand.NewPCG(1, 1)), t: t, rt: t, ids: map[string]bool{}, direct: true}
			w.upgrade(c.former)
			for _, event := range []string{"locker CREATED 0", "locker DELIVERING 1", "locker DELIVERED 2", "door CREATED 0", "door DELIVERED 2"} {
				w.sendEvent(event, 2)
			}
			w.sendEvent(fmt.Sprint("other CREATED ", c.now), 0)
			w.upgrade(release{marks: "successful: [DELIVERING]"})

			first := w.begin()

			require.Len(t, first.batch.Pending, 1)
			value, _ := first.batch.Pending[0].Value.Encode()
			r, err := replacement.NewCodec(w.settings.Lifecycle).Decode(value)
			require.NoError(t, err)
			require.True(t, r.Summarize)
			require.Equal(t, []string{"locker: arrived_at 2025-11-01T02:00:00Z -> 2025-11-01T01:00:00Z"}, first.report.Examples)
			w.finish(first, completed)
			require.Empty(t, w.begin().batch.Pending, "a second run")
		})
	}
}

// The input has ASSIGNED before CREATED, so an ending without ASSIGNED has all its events after a cut between the two.
func TestARunCompletesAReducedEndingOnlyIfItHasAllItsEvents(t *testing.T) {
	for name, c := range map[string]struct {
		expired          int // records that Kafka has deleted
		lateCopy         bool
		completed, stale int64
	}{
		"the input is whole":                      {completed: 1},
		"it is cut before the delivery":           {expired: 1, completed: 1},
		"it is cut within the delivery":           {expired: 3},
		"and a warning names one of its events":   {expired: 3, lateCopy: true, stale: 1},
		"a warning names an event of a whole one": {lateCopy: true, completed: 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := &world{Rand: rand.New(rand.NewPCG(1, 1)), t: t, rt: t, ids: map[string]bool{}, direct: true}
			w.upgrade(release{marks: "extends: built-in"})
			for _, event := range []string{"z CREATED 0", "z ASSIGNED 1"} {
				w.sendEvent(event, 0)
			}
			for _, event := range []string{"a ASSIGNED 4 Kim", "a CREATED 3", "a DELIVERED 5", "z PICKED_UP 100"} {
				w.sendEvent(event, 4)
			}
			w.inputStart = c.expired
			w.reduceEndings()
			if c.lateCopy {
				w.incidents = []model.Incident{{Cause: model.CauseLateCopy, From: 3, To: 4, Count: 1}}
			}

			run := w.begin()

			require.Equal(t, [3]int64{c.completed, c.stale, 0}, [3]int64{run.report.Completed, run.report.StaleSummaries, run.report.Corrected})
			require.Len(t, run.batch.Pending, int(c.completed))
			require.Equal(t, c.stale > 0, run.accounts.log(topicPartition{"events", 0}).hasStaleSummary, "the warning stays")
		})
	}
}

func TestARunCountsTheOutdatedSummaryOfAReducedEndingWhoseFirstEventIsDeleted(t *testing.T) {
	const marks = "protect: {DELIVERED: 6h}"
	w := &world{Rand: rand.New(rand.NewPCG(1, 1)), t: t, rt: t, ids: map[string]bool{}, direct: true}
	w.upgrade(release{marks, counting.ContinuedAttempts | counting.OverruledEvents})
	for _, event := range []string{"a CREATED 0 Kim", "a FAILED 1", "a RESCHEDULED 30", "a DELIVERED 31", "z CREATED 100"} {
		w.sendEvent(event, 0)
	}
	w.upgrade(release{marks: marks})
	w.inputStart = 1
	w.reduceEndings()

	report := w.begin().report

	require.Equal(t, [2]int64{0, 1}, [2]int64{report.Completed, report.StaleSummaries})
}
