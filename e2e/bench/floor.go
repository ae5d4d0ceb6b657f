package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"
)

// floor is a minimal Go consumer, which gives a lower bound of the cost. It runs as a separate process, `bench
// floor BROKERS TOPIC CLIENT [decode]`, and exits when it has consumed every event.
type floor struct {
	name string
	args []string
}

var floors = []floor{
	{"sarama consumer, bare", []string{"sarama"}},
	{"sarama consumer, `encoding/json`", []string{"sarama", "decode"}},
	{"franz-go consumer, bare", []string{"franz-go"}},
	{"franz-go consumer, `encoding/json`", []string{"franz-go", "decode"}},
}

func runFloor(ctx context.Context, args []string) error {
	if len(args) < 3 {
		return errors.New("want BROKERS TOPIC CLIENT [decode]")
	}
	use := func([]byte) error { return nil }
	if slices.Contains(args[3:], "decode") {
		use = decode
	}
	brokers, topic := strings.Split(args[0], ","), args[1]
	if args[2] == "sarama" {
		return consumeSarama(ctx, brokers, topic, use)
	}
	return consumeFranz(ctx, brokers, topic, use)
}

// decode reads as much of an event as any consumer that counts statuses needs.
func decode(value []byte) error {
	var event struct {
		DeliveryID string    `json:"delivery_id"`
		Status     string    `json:"status"`
		OccurredAt time.Time `json:"occurred_at"`
	}
	return json.Unmarshal(value, &event)
}

func consumeSarama(ctx context.Context, brokers []string, topic string, use func([]byte) error) error {
	cfg := sarama.NewConfig()
	cfg.Version = sarama.V2_8_0_0
	cfg.ChannelBufferSize = 4096
	cfg.Consumer.Fetch.Default = 4 << 20
	client, err := sarama.NewClient(brokers, cfg)
	if err != nil {
		return fmt.Errorf("connecting: %w", err)
	}
	defer func() { _ = client.Close() }()
	consumer, err := sarama.NewConsumerFromClient(client)
	if err != nil {
		return fmt.Errorf("making a consumer: %w", err)
	}
	ends, err := endsOf(client, topic)
	if err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	for p, end := range ends {
		messages, err := consumer.ConsumePartition(topic, p, sarama.OffsetOldest)
		if err != nil {
			return fmt.Errorf("consuming partition %d: %w", p, err)
		}
		group.Go(func() error {
			for {
				select {
				case <-ctx.Done():
					return ctx.Err()
				case m := <-messages.Messages():
					if err := use(m.Value); err != nil || m.Offset+1 >= end {
						return err
					}
				}
			}
		})
	}
	return group.Wait()
}

// endsOf returns the end offsets of the non-empty partitions.
func endsOf(client sarama.Client, topic string) (map[int32]int64, error) {
	partitions, err := client.Partitions(topic)
	if err != nil {
		return nil, fmt.Errorf("listing partitions: %w", err)
	}
	ends := map[int32]int64{}
	for _, p := range partitions {
		end, err := client.GetOffset(topic, p, sarama.OffsetNewest)
		if err != nil {
			return nil, fmt.Errorf("listing the end of partition %d: %w", p, err)
		}
		if end > 0 {
			ends[p] = end
		}
	}
	return ends, nil
}

func consumeFranz(ctx context.Context, brokers []string, topic string, use func([]byte) error) error {
	client, err := sarama.NewClient(brokers, nil)
	if err != nil {
		return fmt.Errorf("connecting: %w", err)
	}
	ends, err := endsOf(client, topic)
	_ = client.Close()
	if err != nil {
		return err
	}
	reader, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		return fmt.Errorf("making a consumer: %w", err)
	}
	defer reader.Close()
	for len(ends) > 0 {
		fetches := reader.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("consuming: %w", err)
		}
		for r := range fetches.RecordsAll() {
			if err := use(r.Value); err != nil {
				return err
			}
			if r.Offset+1 >= ends[r.Partition] {
				delete(ends, r.Partition)
			}
		}
	}
	return nil
}
