package status

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/deployment"
	"deliverystat/kafka/sourceprogress"
	"deliverystat/model"
)

func TestTheLagOfATopicIsTheSumOfItsPartitions(t *testing.T) {
	ranges := []sourceprogress.Range{{End: 100}, {Start: 40, End: 60}, {End: 7}}
	w := &watch{backlog: &deployment.Backlog{Ranges: ranges}, consumed: true}
	for _, poll := range []struct {
		name      string
		positions []int64
		lag       int64
	}{
		{"all are behind, and deleted records are no lag", []int64{30, 10, 4}, 70 + 20 + 3},
		{"only the first is behind", []int64{95, 60, 7}, 5},
		{"records that arrived later make up for nothing", []int64{99, 80, 7}, 1},
		{"all have caught up", []int64{100, 80, 7}, 0},
	} {
		var counted []model.PartitionCounts
		for p, position := range poll.positions {
			counted = append(counted, model.PartitionCounts{Partition: int32(p), Position: position})
		}

		require.NoError(t, w.update(counted))

		require.Equal(t, poll.lag, w.lag, poll.name)
		require.Equal(t, poll.lag > 0, w.pending(), poll.name)
		require.EqualValues(t, 93, w.firstLag, poll.name)
	}
}
