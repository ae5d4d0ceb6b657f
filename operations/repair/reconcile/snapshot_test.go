package reconcile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

// commit is a change of a row. Its event reaches Kafka at the time of the commit, which is later than the event time
// if a phone was offline.
type commit struct {
	model.Event
	at, since int64
	silent    bool // the row was only touched, or the event is lost
}

// drawCommits returns the changes of deliveries that go back and forth, and the IDs of those that lose an event.
func drawCommits(t *rapid.T, l *model.Lifecycle) (commits []commit, lossy map[string]bool) {
	const minute = int64(time.Minute)
	lossy = map[string]bool{}
	statuses := rapid.SampledFrom([]string{"CREATED", "ASSIGNED", "DELIVERING", "FAILED", "DELIVERED"})
	for i := range rapid.IntRange(1, 12).Draw(t, "deliveries") {
		c := commit{Event: model.Event{DeliveryID: fmt.Sprint("D-", i), OccurredAt: epoch + int64(i)*7_000_001}}
		for _, name := range rapid.SliceOfN(statuses, 1, 6).Draw(t, "statuses") {
			c.OccurredAt += rapid.SampledFrom([]int64{minute / 200, minute / 3, 5 * minute, 3 * hour}).Draw(t, "gap")
			c.at = max(c.at+1, c.OccurredAt+rapid.SampledFrom([]int64{0, 0, 40 * minute}).Draw(t, "offline"))
			if status, _ := l.Parse(name); status != c.Status {
				c.Status = status
				c.since = c.OccurredAt
			}
			c.Dimensions[model.Region] = rapid.SampledFrom([]string{"seoul", "busan"}).Draw(t, "region")
			c.PromisedBy = epoch + rapid.SampledFrom([]int64{hour, day}).Draw(t, "promise")
			c.silent = rapid.IntRange(0, 9).Draw(t, "loss") == 9
			lossy[c.DeliveryID] = lossy[c.DeliveryID] || c.silent
			commits = append(commits, c)
			if rapid.IntRange(0, 4).Draw(t, "touch") == 4 {
				c.at += 10 * minute
				c.silent = true
				commits = append(commits, c)
			}
		}
	}
	slices.SortStableFunc(commits, func(a, b commit) int { return cmp.Compare(a.at, b.at) })
	return commits, lossy
}

// drawSnapshot returns the rows after some commits. Each row is missing, or there once or twice.
func drawSnapshot(t *rapid.T, l *model.Lifecycle, commits []commit) (rows []corrections.Row) {
	updated := rapid.Bool().Draw(t, "updated_at")
	precision := int64(rapid.SampledFrom([]time.Duration{1, time.Second}).Draw(t, "precision"))
	seen := map[string]bool{}
	for _, c := range slices.Backward(commits) {
		if seen[c.DeliveryID] {
			continue
		}
		seen[c.DeliveryID] = true
		row := corrections.NewRow(new(strings.Builder), &c.Event, int64(len(rows)+2))
		row.OccurredAt = c.since - c.since%precision
		if l.Terminal(c.Status) {
			row.ClosedAt = row.OccurredAt
		}
		if updated {
			row.OccurredAt = c.at - c.at%precision
			row.Updated = true
		}
		for range rapid.SampledFrom([]int{1, 1, 1, 0, 2}).Draw(t, "copies") {
			rows = append(rows, row)
		}
	}
	return rows
}

func eventsReceivedAfter(commits []commit, at int64) corrections.LaterEvents {
	all := corrections.LaterEvents{}
	for _, c := range commits {
		if c.at > at && !c.silent {
			all.Add(c.DeliveryID, c.OccurredAt)
		}
	}
	return all
}

// No guard is asked, and --as-of may claim that the snapshot is current.
func TestARepairWithASnapshotOfAnyAgeChangesNoRightDelivery(t *testing.T) {
	testtier.Check(t, func(t *rapid.T) {
		p := emptyShop(t, epoch)
		commits, lossy := drawCommits(t, p.settings.Lifecycle)
		for _, c := range commits {
			if !c.silent {
				p.publish(t, &c.Event)
			}
		}
		taken := rapid.SampledFrom(commits).Draw(t, "last commit of the snapshot").at
		now := commits[len(commits)-1].at + rapid.SampledFrom([]int64{0, hour, 3 * day}).Draw(t, "pause")
		p.publish(t, &model.Event{DeliveryID: "traffic", Status: 1, OccurredAt: now})
		committed := slices.DeleteFunc(slices.Clone(commits), func(c commit) bool { return c.at > taken })
		c := p.comparer(&export{
			rows: drawSnapshot(t, p.settings.Lifecycle, committed),
			at:   rapid.SampledFrom([]int64{now, taken}).Draw(t, "as of"),
		})
		c.repairs = true
		c.afterExport = eventsReceivedAfter(commits, c.asOf)
		c.afterNewest = eventsReceivedAfter(commits, c.newest)

		for e, d := range c.corrections(c.report(model.Position{}), nil, &model.Correction{}) {
			require.True(t, lossy[e.DeliveryID], "%+v is corrected, but has all its events", d)
		}
	})
}
