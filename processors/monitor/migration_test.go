package monitor_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/processors/monitor"
)

func TestEstimatedRejectionsAreThoseOfTheBusyPartitions(t *testing.T) {
	bad := []codecs.ReasonCount{{Reason: codecs.KeyMismatch, Events: 1000}}
	idle := codecs.Recent{Period: 100, Events: 1000, Refused: bad}
	require.Len(t, monitor.Refusals([]codecs.Recent{idle, {Period: 102, Events: 10}}), 1)
	require.Empty(t, monitor.Refusals([]codecs.Recent{idle, {Period: 103, Events: 10}}))

	// Each topic is judged by itself, and each reason.
	require.Equal(t, []codecs.Refusal{{Source: "orders", Reason: codecs.KeyMismatch, Share: 1}}, monitor.Refusals([]codecs.Recent{
		{Period: 100, Events: 1_000_000},
		{Source: "orders", Partition: 1, Period: 100, Events: 1000, Refused: bad},
		{Source: "parcels", Period: 100, Events: 2000, Refused: append(bad, codecs.ReasonCount{Reason: codecs.TooLate, Events: 1000})},
	}))
}
