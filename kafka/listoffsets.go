package kafka

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"
)

// ListOffsets returns, for each partition in leaders, the offset at a time in Unix milliseconds,
// at sarama.OffsetOldest or at sarama.OffsetNewest. With sarama.ReadCommitted the newest offset
// is the last stable offset. It sends one request to each leader, concurrently, and does not retry.
// For a time, use [Log.OffsetAt], because a broker may overlook records.
func ListOffsets(version sarama.KafkaVersion, topic string, leaders map[int32]*sarama.Broker, at int64, isolation sarama.IsolationLevel,
) (map[int32]*sarama.OffsetResponseBlock, error) {
	requests := map[*sarama.Broker]*sarama.OffsetRequest{}
	for partition, leader := range leaders {
		if requests[leader] == nil {
			requests[leader] = sarama.NewOffsetRequest(version)
			requests[leader].IsolationLevel = isolation
		}
		requests[leader].AddBlock(topic, partition, at, 1)
	}
	var mu sync.Mutex
	var group errgroup.Group
	blocks := make(map[int32]*sarama.OffsetResponseBlock, len(leaders))
	for leader, request := range requests {
		group.Go(func() error {
			response, err := leader.GetAvailableOffsets(request)
			if err != nil {
				_ = leader.Close() // reopened by the next lookup of the leader
				return fmt.Errorf("listing offsets of %s: %w", topic, err)
			}
			mu.Lock()
			defer mu.Unlock()
			maps.Copy(blocks, response.Blocks[topic])
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	for _, partition := range slices.Sorted(maps.Keys(leaders)) {
		err := sarama.ErrIncompleteResponse
		if block := blocks[partition]; block != nil {
			err = block.Err
		}
		if !errors.Is(err, sarama.ErrNoError) {
			return nil, fmt.Errorf("listing offsets of %s/%d: %w", topic, partition, err)
		}
	}
	return blocks, nil
}
