package processors_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
	"deliverystat/health/warnings"
	"deliverystat/internal/testtier"
	"deliverystat/model"
)

// rejectingFleet is a deployment whose deliveries are stuck after half an hour. Its producers write to a source, or to the input.
type rejectingFleet struct {
	*monthDeployment
	direct bool
	pages  map[string][]string // by delivery: "safe" or the type of its doubt, for each raised record
}

func forEachTopicKind(t *testing.T, test func(*testing.T, *rejectingFleet)) {
	for name, direct := range map[string]bool{"a source": false, "the input": true} {
		t.Run(name, func(t *testing.T) {
			limits := &model.Limits{Status: map[model.Status]time.Duration{status("PICKED_UP"): 30 * time.Minute}}
			f := &rejectingFleet{newNotifyingDeployment(t, model.BuiltinLifecycle(), limits, time.Minute), direct, map[string][]string{}}
			f.now = time.Date(2026, time.November, 2, 9, 0, 0, 0, time.UTC)
			f.addSource(ownSource, f.profileOf(ownSource, "status"))
			test(t, f)
		})
	}
}

// send writes a record now. at is the JSON of its event time.
func (f *rejectingFleet) send(id, status, at string) {
	r := fakeRecord{key: id, value: fmt.Appendf(nil, `{"delivery_id":%q,"status":%q,"occurred_at":%s}`, id, status, at), timestamp: f.now}
	if f.direct {
		f.inputOf(id).produce(r)
	} else {
		f.source(ownSource).input.records = append(f.source(ownSource).input.records, r)
	}
}

// beyondTolerance is a number of minutes by which even a closing is too far ahead.
const beyondTolerance = 80

// clock returns the time of a phone that is ahead by some minutes.
func (f *rejectingFleet) clock(ahead int) string {
	return fmt.Sprintf("%q", f.now.Add(time.Duration(ahead)*time.Minute).Format(time.RFC3339))
}

// work lets minutes pass, in each of which other deliveries have so many events that no rejection raises a warning.
func (f *rejectingFleet) work(minutes, events int) {
	for range minutes {
		for i := range events {
			f.send(fmt.Sprint("other-", f.now.Unix(), "-", i), "DELIVERED", f.clock(0))
		}
		f.process()
		written, active := f.round(context.Background())
		require.Empty(f.t, active)
		for _, n := range written {
			if n.State == "raised" && n.Safe {
				f.pages[n.DeliveryID] = append(f.pages[n.DeliveryID], "safe")
			} else if n.State == "raised" {
				f.pages[n.DeliveryID] = append(f.pages[n.DeliveryID], n.Doubts[0].Type)
			}
		}
		f.now = f.now.Add(time.Minute)
	}
}

func TestARejectedRecordPutsOnlyTheDeliveryThatItContradictsInDoubt(t *testing.T) {
	forEachTopicKind(t, func(t *testing.T, f *rejectingFleet) {
		f.work(1, 2000)
		for _, id := range []string{"fast phone", "no time", "ping", "unlisted", "later event", "compared", "untouched"} {
			f.send(id, "PICKED_UP", f.clock(0))
		}
		f.send("ahead", "PICKED_UP", f.clock(8))
		f.send("overtaken", "DELIVERED", `"soon"`)
		f.work(5, 5)
		f.send("overtaken", "PICKED_UP", f.clock(-6))
		f.send("fast phone", "DELIVERED", f.clock(beyondTolerance))
		f.send("fast phone", "PICKED_UP", f.clock(12))
		f.send("no time", "DELIVERING", `"soon"`)
		f.send("ping", "PICKED_UP", f.clock(12))
		f.send("unlisted", "RATED", f.clock(12))
		for _, id := range []string{"later event", "compared", "ahead"} {
			f.send(id, "DELIVERED", f.clock(beyondTolerance))
		}
		f.work(5, 5)
		f.send("later event", "PICKED_UP", f.clock(0))
		f.restartProcessors()
		f.work(35, 5)

		safe, refused := []string{"safe"}, []string{"events_refused"}
		want := map[string][]string{
			"fast phone": refused, "no time": refused, "compared": refused, "ahead": refused, "overtaken": refused,
			"ping": safe, "unlisted": safe, "later event": safe, "untouched": safe,
		}
		require.Equal(t, want, f.pages)
		doubts := warnings.Muting(f.health())
		require.Len(t, doubts, 1)
		require.Contains(t, doubts[0].Warning().Detail, "notifications about up to 5 deliveries are not safe")

		f.send("no time", "PICKED_UP", f.clock(0))
		others := []string{"fast phone", "ahead", "overtaken"}
		f.comparison = comparison.Next(nil, &comparison.Run{Result: comparison.Result{ComparedAt: f.now, Causes: map[string]int64{"missed_closing": 3}}, Contradicted: others})
		f.work(5, 5)

		want["no time"], want["compared"] = []string{"events_refused", "safe"}, []string{"events_refused", "safe"}
		require.Equal(t, want, f.pages)
	})
}

func TestTheListOfRejectedRecordsIsBoundedAndForgettingIsNoEvidence(t *testing.T) {
	testtier.Slow(t)
	forEachTopicKind(t, func(t *testing.T, f *rejectingFleet) {
		f.work(1, 500)
		f.send("first", "PICKED_UP", f.clock(0))
		f.work(1, 5)
		f.send("first", "DELIVERED", f.clock(beyondTolerance))
		f.work(35, 5)
		require.Equal(t, map[string][]string{"first": {"events_refused"}}, f.pages)

		for i := range 1500 {
			f.send(fmt.Sprint("unknown-", i), "DELIVERED", f.clock(beyondTolerance))
		}
		f.process()
		require.Len(t, f.counts.RejectedStatuses, 1024)
		require.False(t, slices.ContainsFunc(f.counts.RejectedStatuses, func(r model.RejectedStatus) bool { return r.Delivery == model.HashID("first") }))

		f.counts.Rejections = nil // as if they had come too slowly for the warning
		for range 5 {
			f.now = f.now.Add(time.Minute)
			written, _ := f.round(t.Context())
			require.Empty(t, written)
		}
	})
}
