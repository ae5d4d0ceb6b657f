package reconcile

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

// advanceTo moves the export and the events of other deliveries to a time.
func (x *exampleTable) advanceTo(at time.Time) {
	x.asOf = at
	for p := range x.partitions {
		x.publish(int32(p), &model.Event{DeliveryID: otherTraffic, Status: x.settings.Lifecycle.First(), OccurredAt: at.UnixNano()})
	}
}

func TestAFinalCorrectionDiffersUntilThePrintedRepairReplacesIt(t *testing.T) {
	for _, c := range []struct{ status, at, from string }{
		{"PICKED_UP", "10:00", "2025-11-21T11:00:01Z"},
		{"DELIVERING", "12:00", "2025-11-21T11:00:01Z"},
		{"FAILED", "12:00", "2025-11-22T11:00:01Z"},
	} {
		t.Run(c.status, func(t *testing.T) {
			table := example{
				events: "a CREATED 09:00; a PICKED_UP 10:00", rows: "a DELIVERED 11:00 closed_at=11:00",
				flags: "--repair", profile: "final: [DELIVERED]",
			}.count(t)
			table.apply()
			status, _ := table.settings.Lifecycle.Parse(c.status)
			table.publish(partitionOf("a"), &model.Event{DeliveryID: "a", Status: status, OccurredAt: exampleTime(t, c.at).UnixNano()})
			table.rows = "a " + c.status + " " + c.at

			report := table.report()
			require.Equal(t, map[string]int64{causeFinalStatus: 1}, report.verdict().Causes)
			printed := regexp.MustCompile(`an event from (\S+) or later`).FindStringSubmatch(strings.Join(report.Notes, "\n"))
			require.Equal(t, c.from, printed[1])
			from, err := time.Parse(time.RFC3339, c.from)
			require.NoError(t, err)

			table.flags += " --override=age" // the export has no other, newer row
			table.advanceTo(from.Add(-time.Second))
			require.Equal(t, leftUncorrectable, table.report().Differences[0].left)

			table.advanceTo(from)
			job := *table
			job.flags += " --record"
			require.Equal(t, leftForPerson, job.report().Differences[0].left)
			table.apply()
			require.Empty(t, table.report().Differences)
			require.Equal(t, 1, table.report().Equal)
		})
	}
}
