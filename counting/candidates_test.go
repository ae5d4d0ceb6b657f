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

// The scan has the time of the closing and a lower sequence, so it is not overruled.
func TestARepeatOfAProtectedOutcomeKeepsTheSequenceOfTheClosing(t *testing.T) {
	s := shortSettings()
	s.Lifecycle = processorstest.LifecycleOf("protect: {DELIVERED: 3s}")
	created, scan := event("CREATED", 0, sequence(1), region("north")), event("DELIVERING", 1, sequence(2), region("south"))
	closing, rating := event("DELIVERED", 1, sequence(3)), event("DELIVERED", 2, sequence(4))

	require.Equal(t, "south", fold(s, created, closing, rating, scan).Dimensions[model.Region].Value)
	require.Equal(t, "south", fold(s, created, rating, closing, scan).Dimensions[model.Region].Value)
}
