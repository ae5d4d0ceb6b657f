package proposal_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/samples"
	"deliverystat/operations/setup/proposal"
)

func TestTheIDOfSomeoneWhoOrdersTwiceIsInDoubt(t *testing.T) {
	start := time.Date(2026, 12, 7, 8, 0, 0, 0, time.UTC)
	for patients, wantDoubt := range map[int]bool{100: false, 96: true} {
		var file recordList
		for bag := range 100 {
			for step, status := range []string{"created", "picked_up", "delivered"} {
				at := start.Add(time.Duration(10*bag+step) * time.Minute).Format(time.RFC3339)
				file.Add(&samples.Record{Value: fmt.Appendf(nil,
					`{"patient":{"id":"P%d"},"dispatch":{"bagTag":"B%d"},"status":%q,"at":%q}`, bag%patients, bag, status, at)})
			}
		}

		got, err := proposal.Propose(file.source("bags"), nil)

		require.NoError(t, err)
		require.Equal(t, wantDoubt, got.InDoubt, got.YAML)
		if wantDoubt {
			require.Contains(t, got.Questions[0], "set delivery_id: dispatch.bagTag")
		}
	}
}
