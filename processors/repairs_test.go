package processors_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInvalidDimensionsAreCounted(t *testing.T) {
	const name = "deliverystat_invalid_attributes_total"
	long := strings.Repeat("x", 300)
	records := []fakeRecord{wire("a", "CREATED", 1, "region", long), wire("b", "DELIVERED", 1, "region", long), wire("c", "CREATED", 1, "region", "x")}

	f, reg := metered(t, eternalSettings(), records...)
	f.drain()
	require.Equal(t, 2.0, value(t, reg, name, "field", "region", "action", "trimmed"))
	require.Zero(t, value(t, reg, name, "field", "event_id", "action", "dropped"))
	require.Zero(t, value(t, reg, name, "field", "closed_at", "action", "dropped"))
	require.Empty(t, f.letters())

	src := newSource(t, records...)
	src.assign()
	src.drain()
	require.Equal(t, 2.0, value(t, src.metrics, name, "field", "region", "action", "trimmed"))
	require.Len(t, src.to("delivery-events"), 3)
}
