package monitor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

// The next event of a delivery makes up for a rejected live status, but none follows a rejected closing or removal.
func TestAFullListOfRejectedStatusesKeepsTheClosings(t *testing.T) {
	t.Parallel()
	var all rejectedStatuses
	add := func(delivery uint64, status string) (listed []uint64) {
		all.add(model.RejectedStatus{Delivery: delivery, Status: status}, 4, model.BuiltinLifecycle())
		for _, r := range all {
			listed = append(listed, r.Delivery)
		}
		return listed
	}
	add(1, "DELIVERED")
	add(2, "")
	add(3, "PICKED_UP")
	add(4, "ASSIGNED")

	require.Equal(t, []uint64{1, 2, 4, 5}, add(5, "CANCELLED"))
	require.Equal(t, []uint64{1, 2, 5, 6}, add(6, "DELIVERED"))
	require.Equal(t, []uint64{1, 2, 5, 6}, add(7, "PICKED_UP"))
	require.Equal(t, []uint64{2, 5, 6, 8}, add(8, "DELIVERED"))
}
