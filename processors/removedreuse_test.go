package processors_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/testtier"
	"deliverystat/processors/processorstest"
)

// Until the first event of the second delivery arrives, its removal looks like a scan after the final status of the first
// delivery. An ending that took the removal for such a scan would leave the second delivery live.
func TestTheRemovalOfAReusedIDHoldsAfterAFinalStatus(t *testing.T) {
	testtier.Slow(t)
	for name, removing := range map[string]fakeRecord{
		"a removal with the first status": removal("CREATED", 22),
		"a removal with a later status":   removal("ASSIGNED", 22),
		"the delete of a complete row":    deleted("", "complete", 22),
		"the delete of a key":             deleted("", "key", 22),
	} {
		t.Run(name, func(t *testing.T) {
			for _, order := range permutations([]fakeRecord{
				wire("a", "DELIVERED", 1),
				wire("a", "CREATED", 20),
				wire("a", "ASSIGNED", 21),
				removing,
				wire("clock", "CREATED", 50), // evicts a closed row, which leaves an ending
			}) {
				s := rememberingSettings()
				s.Lifecycle = processorstest.Lifecycles()[1] // DELIVERED is final
				f := run(t, s, wire("clock", "CREATED", 0))
				var arrived string
				for _, record := range order {
					arrived += fmt.Sprintf("\n%s", record.value)
					f.produce(record.arriving(50))
					f.drain()
					f.crash()
				}

				require.Empty(t, f.reasons(), arrived)
				require.Equal(t, map[string]string{"clock": "CREATED"}, f.statuses(), arrived)

				f.produce(wire("a", "PICKED_UP", 49).arriving(50))
				f.drain()
				require.Equal(t, "PICKED_UP", f.statuses()["a"], "a newer event revives the second delivery:%s", arrived)
			}
		})
	}
}
