package counting_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/counting"
	"deliverystat/model"
)

// An event from before a row makes the processor recall the ending of the ID.
func TestARowKeepsItsAttributesWhenAnEndingIsRecalled(t *testing.T) {
	s := &counting.Settings{Lifecycle: model.BuiltinLifecycle(), Lateness: time.Hour}
	rowOf := func(status string, at time.Duration, attributes map[string]string) *model.Row {
		values, err := codecs.NewNamedAttributes(attributes)
		require.NoError(t, err)
		e := &model.Event{DeliveryID: "D", OccurredAt: int64(at), Attributes: values}
		e.Status, _ = s.Lifecycle.Lookup(status)
		return s.Merge(nil, e).Row
	}

	both := s.Recall(rowOf("CREATED", 100*time.Hour, map[string]string{"courier": "Kim"}), rowOf("DELIVERED", time.Hour, nil))

	require.Equal(t, "Kim", both.CurrentAttributes().Get("courier"))
}
