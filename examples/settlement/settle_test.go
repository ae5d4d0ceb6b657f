package main

import (
	"strings"
	"testing"

	"github.com/lovoo/goka"
	"github.com/lovoo/goka/tester"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

// settled runs the processor over summaries of one delivery, and returns its row and the log.
func settled(t *testing.T, outcomes ...string) (row any, log string) {
	t.Helper()
	tt := tester.New(t)
	var out strings.Builder
	processor, err := goka.NewProcessor(nil, graph("p-", &out), goka.WithTester(tt))
	require.NoError(t, err)
	done := make(chan error, 1)
	go func() { done <- processor.Run(t.Context()) }()
	t.Cleanup(func() { require.NoError(t, <-done) })
	for _, outcome := range outcomes {
		tt.Consume("p-delivery-summaries", "D-1", &codecs.Summary{DeliveryID: "D-1", Outcome: outcome, StoreID: "S-9"})
	}
	return tt.TableValue("p-settlement-table", "D-1"), out.String()
}

func TestTheLastSummaryDecides(t *testing.T) {
	t.Parallel()
	const charged = "charge D-1 store=S-9 fee=3000 outcome=DELIVERED\n"
	for _, c := range []struct {
		outcomes string
		row      any
		log      string
	}{
		{"DELIVERED", &charge{"S-9", 3000}, charged},
		{"DELIVERED DELIVERED", &charge{"S-9", 3000}, charged},
		{"ABANDONED", nil, ""},
		{"REOPENED", nil, ""},
		{"DELIVERED REOPENED REOPENED", nil, charged + "retract D-1 store=S-9 fee=3000 outcome=REOPENED\n"},
		{"DELIVERED CANCELLED", nil, charged + "retract D-1 store=S-9 fee=3000 outcome=CANCELLED\n"},
		{"DELIVERED REOPENED RETURNED", &charge{"S-9", 4500}, charged +
			"retract D-1 store=S-9 fee=3000 outcome=REOPENED\ncharge D-1 store=S-9 fee=4500 outcome=RETURNED\n"},
	} {
		t.Run(c.outcomes, func(t *testing.T) {
			t.Parallel()
			outcomes := strings.Fields(c.outcomes)
			row, log := settled(t, outcomes...)
			require.Equal(t, c.row, row)
			require.Equal(t, c.log, log)

			for from := range outcomes {
				row, _ := settled(t, append(strings.Fields(c.outcomes), outcomes[from:]...)...)
				require.Equal(t, c.row, row, "after a redelivery from summary %d", from)
			}
		})
	}
}
