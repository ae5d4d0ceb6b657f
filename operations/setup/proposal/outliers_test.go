package proposal_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/samples"
	"deliverystat/internal/testtier"
	"deliverystat/operations/setup/proposal"
)

func TestAMonthOfSilenceIsNoUsualWait(t *testing.T) {
	file := waves(60, scan, "created", "picked_up", "delivered")
	file.records = file.records[:150] // half of the parcels are still under way
	topic := file.source("a topic")
	topic.Now = time.Unix(1773478800, 0).AddDate(0, 1, 0)

	p, err := proposal.Propose(topic, nil)

	require.NoError(t, err)
	require.Equal(t, 18*time.Hour, thresholdsOf(t, p.StuckAfter)["PICKED_UP"], "ten hours and a quarter, rounded up")
}

func TestAPlaceholderIDDoesNotDisplaceTheDeliveries(t *testing.T) {
	testtier.Slow(t)
	file := waves(100, scan, "created", "delivered")
	for i := range 10_000 {
		file.Add(&samples.Record{Value: fmt.Appendf(nil, scan, 0, "created", 1773478800+i)})
	}

	require.Contains(t, proposalOf(t, file).YAML, "The sample has 100 deliveries")
}
