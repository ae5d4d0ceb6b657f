package counting_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

// The last event moves the closing back, so that the two overruled events start a new delivery.
func TestOverruledEventsOfOneTimeKeepTheirValuesForANewDelivery(t *testing.T) {
	s := shortSettings()
	s.Lifecycle = processorstest.LifecycleOf("protect: {DELIVERED: 3s}")

	row := fold(s,
		event("DELIVERED", 9), event("UNKNOWN", 10, region("north")), event("CREATED", 10, region("south")), event("DELIVERED", 0),
	)

	require.Equal(t, status("CREATED"), row.Latest.Status)
	require.Equal(t, "south", row.Dimensions[model.Region].Value)
}
