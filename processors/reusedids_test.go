package processors_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

// inHours returns the default settings with so many final statuses, for tests whose times are hours.
func inHours(finals int) *counting.Settings {
	s := counting.DefaultSettings()
	s.Lifecycle = processorstest.Lifecycles()[finals]
	return s
}

// wireAt is wire with a time in hours.
func wireAt(id, status string, hours float64, more ...string) fakeRecord {
	return wire(id, status, hours*time.Hour.Seconds(), more...)
}

// The final status outranks CREATED, until the older closing makes CREATED the start of another delivery.
func TestANewDeliveryHasTheDimensionsThatAFinalStatusHadOutranked(t *testing.T) {
	f := run(t, inHours(1), wireAt("a", "DELIVERED", 40, "order_id", "O-1"), wireAt("a", "CREATED", 50, "order_id", "O-2"), wireAt("a", "DELIVERED", 0))
	require.Equal(t, map[string]string{"a": "CREATED"}, f.statuses())
	require.Equal(t, "O-2", f.deliveries()["a"].Dimensions[model.OrderID])
}

// CREATED and ASSIGNED are scans after a final status, until the older closing makes them a new delivery.
func TestAnEndingKeepsTheSequencesOfTheEventsAfterItsClosing(t *testing.T) {
	s := inHours(1)
	s.OrderBy, s.Dimensions = counting.BySequence, []model.Dimension{model.Region}
	f := run(t, s, wireAt("a", "DELIVERED", 40, "sequence", "2"), wireAt("a", "CREATED", 50, "sequence", "3", "region", "seoul"),
		wireAt("a", "ASSIGNED", 51, "sequence", "4"), wireAt("b", "CREATED", 80, "sequence", "1"), wireAt("a", "DELIVERED", 0, "sequence", "1"))
	require.Equal(t, map[string]string{"a": "ASSIGNED", "b": "CREATED"}, f.statuses())
}
