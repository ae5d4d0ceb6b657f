package comparison_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/comparison"
)

func TestAColumnIsDisputedFromTenValuesAndOverHalf(t *testing.T) {
	require.True(t, comparison.Disputed(10, 19))
	require.False(t, comparison.Disputed(10, 20))
	require.False(t, comparison.Disputed(9, 9))
}

func TestThePreviousRunConfirmsAContradictedAttribute(t *testing.T) {
	first := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	before, second := first.Add(-time.Minute), first.Add(time.Hour)
	recordOf := func(n int) *comparison.Record {
		a := &comparison.Attributes{Compared: []string{"courier", "van"}, Disputed: []string{"van"}}
		var keys []uint32
		for i := range uint32(n) {
			keys = append(keys, 2*i)
		}
		a.SetSample(keys)
		return &comparison.Record{Result: comparison.Result{ComparedAt: first, Attributes: a}}
	}
	few, many := recordOf(3), recordOf(5000)

	require.True(t, few.ConfirmsAttribute(second, "courier", 2, before))
	require.False(t, few.ConfirmsAttribute(first, "courier", 2, before), "the same export")
	require.False(t, few.ConfirmsAttribute(second, "courier", 9000, before), "another key")
	require.True(t, many.ConfirmsAttribute(second, "courier", 9000, before))
	require.False(t, many.ConfirmsAttribute(second, "courier", 3, before), "within the sample")
	require.False(t, many.ConfirmsAttribute(second, "courier", 9000, second), "it has begun since")
	require.False(t, many.ConfirmsAttribute(second, "reason", 9000, before), "not compared")
	require.False(t, many.ConfirmsAttribute(second, "van", 9000, before), "disputed")
	require.False(t, (*comparison.Record)(nil).ConfirmsAttribute(second, "courier", 2, before))
}
