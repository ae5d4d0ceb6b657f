package model_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

// People name a status as they see it on the page or in their own system.
func TestAStatusIsFoundByWhatPeopleCallIt(t *testing.T) {
	t.Parallel()
	l := model.BuiltinLifecycle()
	for typed, want := range map[string]string{
		"PICKED_UP": "PICKED_UP", " picked up ": "PICKED_UP", "pickedUp": "PICKED_UP", "picked-up": "PICKED_UP",
		"IN_TRANSIT": "DELIVERING", "in transit": "DELIVERING", "배차 완료": "ASSIGNED", "배차완료": "ASSIGNED", "접수": "CREATED",
		"abandoned": "ABANDONED", "unknown": "UNKNOWN", "canceled": "CANCELLED",
	} {
		status, ok := l.Find(typed)
		require.True(t, ok, typed)
		require.Equal(t, want, l.Name(status), typed)
	}
	for _, typed := range []string{"", " ", "-", "PICKED", "delivery"} {
		_, ok := l.Find(typed)
		require.False(t, ok, typed)
	}
	two, err := model.NewLifecycle([]model.StatusInfo{
		{Name: "A", Labels: map[string]string{"en": "On the way"}}, {Name: "B", Labels: map[string]string{"en": "on the way"}},
	})
	require.NoError(t, err)
	_, ok := two.Find("On the way")
	require.False(t, ok, "it means both")
}
