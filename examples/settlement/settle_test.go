package main

import (
	"cmp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lovoo/goka"
	"github.com/lovoo/goka/tester"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

// settled runs the processor over summaries of one ID, and returns its fees and the log. An outcome such as
// DELIVERED@72 belongs to a delivery that has opened 72 hours after the first one. Each closes an hour after its opening.
func settled(t *testing.T, outcomes ...string) (fees []int64, log string) {
	t.Helper()
	tt := tester.New(t)
	var out strings.Builder
	processor, err := goka.NewProcessor(nil, graph("p-", &out), goka.WithTester(tt))
	require.NoError(t, err)
	done := make(chan error, 1)
	go func() { done <- processor.Run(t.Context()) }()
	t.Cleanup(func() { require.NoError(t, <-done) })
	for _, outcome := range outcomes {
		name, later, _ := strings.Cut(outcome, "@")
		hours, err := strconv.Atoi(cmp.Or(later, "0"))
		require.NoError(t, err)
		opened := time.Date(2026, 11, 1, hours, 0, 0, 0, time.UTC)
		tt.Consume("p-delivery-summaries", "D-1", &codecs.Summary{
			DeliveryID: "D-1", Outcome: name, StoreID: "S-9", OpenedAt: opened, ClosedAt: opened.Add(time.Hour),
		})
	}
	charges, _ := tt.TableValue("p-settlement-table", "D-1").([]charge)
	for _, c := range charges {
		fees = append(fees, c.Fee)
	}
	return fees, out.String()
}

func TestTheLastSummaryDecides(t *testing.T) {
	t.Parallel()
	const charged = "charge D-1 store=S-9 fee=3000 outcome=DELIVERED\n"
	for _, c := range []struct {
		outcomes string
		fees     []int64
		log      string
	}{
		{"DELIVERED", []int64{3000}, charged},
		{"DELIVERED DELIVERED", []int64{3000}, charged},
		{"DELIVERED DELIVERED@9", []int64{3000}, charged}, // reread has corrected the zone
		{"DELIVERED DELIVERED@72", []int64{3000, 3000}, charged + charged},
		{"DELIVERED CANCELLED@72", []int64{3000}, charged},
		{"DELIVERED DELIVERED@72 REOPENED@72", []int64{3000}, charged + charged + "retract D-1 store=S-9 fee=3000 outcome=REOPENED\n"},
		{"DELIVERED CANCELLED@72 REOPENED@72", []int64{3000}, charged},
		{"DELIVERED REOPENED@72", nil, charged + "retract D-1 store=S-9 fee=3000 outcome=REOPENED\n"}, // reread has dropped a reused ID
		{"ABANDONED", nil, ""},
		{"REOPENED", nil, ""},
		{"DELIVERED REOPENED REOPENED", nil, charged + "retract D-1 store=S-9 fee=3000 outcome=REOPENED\n"},
		{"DELIVERED CANCELLED", nil, charged + "retract D-1 store=S-9 fee=3000 outcome=CANCELLED\n"},
		{"DELIVERED REOPENED RETURNED", []int64{4500}, charged +
			"retract D-1 store=S-9 fee=3000 outcome=REOPENED\ncharge D-1 store=S-9 fee=4500 outcome=RETURNED\n"},
	} {
		t.Run(c.outcomes, func(t *testing.T) {
			t.Parallel()
			outcomes := strings.Fields(c.outcomes)
			fees, log := settled(t, outcomes...)
			require.Equal(t, c.fees, fees)
			require.Equal(t, c.log, log)

			for from := range outcomes {
				fees, _ := settled(t, append(strings.Fields(c.outcomes), outcomes[from:]...)...)
				require.Equal(t, c.fees, fees, "after a redelivery from summary %d", from)
			}
		})
	}
}
