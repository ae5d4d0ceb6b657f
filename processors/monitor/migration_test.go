package monitor_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
	"deliverystat/processors/monitor"
)

func TestEstimatedRejectionsAreThoseOfTheBusyPartitions(t *testing.T) {
	bad := []model.ReasonCount{{Reason: model.KeyMismatch, Events: 1000}}
	idle := model.Recent{Period: 100, Events: 1000, Rejected: bad}
	require.Len(t, monitor.Rejections([]model.Recent{idle, {Period: 102, Events: 10}}), 1)
	require.Empty(t, monitor.Rejections([]model.Recent{idle, {Period: 103, Events: 10}}))

	// Each topic is judged by itself, and each reason.
	require.Equal(t, []model.Rejection{{Source: "orders", Reason: model.KeyMismatch, Share: 1}}, monitor.Rejections([]model.Recent{
		{Period: 100, Events: 1_000_000},
		{Source: "orders", Partition: 1, Period: 100, Events: 1000, Rejected: bad},
		{Source: "parcels", Period: 100, Events: 2000, Rejected: append(bad, model.ReasonCount{Reason: model.TooLate, Events: 1000})},
	}))
}
