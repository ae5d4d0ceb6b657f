package processors_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/processors"
)

func TestLegacyRejectionsAreThoseOfTheBusyPartitions(t *testing.T) {
	bad := []codecs.ReasonCount{{Reason: codecs.KeyMismatch, Events: 1000}}
	idle := codecs.Recent{Period: 100, Events: 1000, Refused: bad}
	require.Len(t, processors.Refusals([]codecs.Recent{idle, {Period: 102, Events: 10}}), 1)
	require.Empty(t, processors.Refusals([]codecs.Recent{idle, {Period: 103, Events: 10}}))

	// Each topic is judged by itself, and each reason.
	require.Equal(t, []codecs.Refusal{{Source: "orders", Reason: codecs.KeyMismatch, Share: 1}}, processors.Refusals([]codecs.Recent{
		{Period: 100, Events: 1_000_000},
		{Source: "orders", Partition: 1, Period: 100, Events: 1000, Refused: bad},
		{Source: "parcels", Period: 100, Events: 2000, Refused: append(bad, codecs.ReasonCount{Reason: codecs.TooLate, Events: 1000})},
	}))
}

func TestMetricsKnowTheRejectedEventsOfOwnedPartitions(t *testing.T) {
	f := newFirstStage(t, eternalSettings(), zoneless("bad", 4, 1, 1)...)
	f.cfg.Metrics = processors.NewMetrics(nil, f.cfg.Settings.Lifecycle)
	f.assign()
	f.drain()
	rejections := f.cfg.Metrics.Refusals
	require.Equal(t, []codecs.Refusal{{Reason: codecs.InvalidTime, Count: 4}}, rejections([]int32{0}))
	require.Empty(t, rejections([]int32{1}))
}
