// Command goka is the peer that uses stock Goka: two processors with a table each, and a topic of +1 and -1
// changes between them. It is at-least-once, so a crash may leave its counts permanently wrong.
//
// Arguments: brokers, input topic, topic of the counts, name, state directory, and
// "idempotent" for acknowledgements by all replicas without duplicates of retries.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"math"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/IBM/sarama"
	"github.com/lovoo/goka"
	"github.com/lovoo/goka/codec"
	"github.com/lovoo/goka/storage"
	"golang.org/x/sync/errgroup"

	"deliverystat/e2e/kafka"
	"deliverystat/e2e/peers"
)

// delivery is an event, and the latest one as it is kept.
type delivery struct {
	Status     string    `json:"status"`
	OccurredAt time.Time `json:"occurred_at"`
}

// deliveryCodec encodes both events and rows.
type deliveryCodec struct{}

func (deliveryCodec) Encode(value any) ([]byte, error) { return json.Marshal(value) }
func (deliveryCodec) Decode(b []byte) (any, error) {
	d := &delivery{}
	return d, json.Unmarshal(b, d)
}

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(args []string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	brokers, events, name, dir := strings.Split(args[0], ","), goka.Stream(args[1]), args[3], args[4]
	counts := goka.Group(strings.TrimSuffix(args[2], "-table"))
	changes := goka.Stream(name + peers.Changes)

	config := goka.DefaultConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	if slices.Contains(args[5:], "idempotent") {
		config.Producer.RequiredAcks, config.Producer.Idempotent, config.Net.MaxOpenRequests = sarama.WaitForAll, true, 1
	}
	goka.ReplaceGlobalConfig(config)

	latest := goka.DefineGroup(goka.Group(name),
		goka.Input(events, deliveryCodec{}, func(c goka.Context, message any) {
			event := message.(*delivery)
			if before, ok := c.Value().(*delivery); ok {
				if !event.OccurredAt.After(before.OccurredAt) {
					return
				}
				c.Emit(changes, before.Status, int64(-1))
			}
			c.Emit(changes, event.Status, int64(1))
			c.SetValue(event)
		}),
		goka.Output(changes, new(codec.Int64)), goka.Persist(deliveryCodec{}))
	perStatus := goka.DefineGroup(counts,
		goka.Input(changes, new(codec.Int64), func(c goka.Context, change any) {
			before, _ := c.Value().(int64)
			c.SetValue(before + change.(int64))
		}),
		goka.Persist(new(codec.Int64)))

	processors, ctx := errgroup.WithContext(ctx)
	for _, group := range []*goka.GroupGraph{perStatus, latest} {
		p, err := goka.NewProcessor(brokers, group, goka.WithStorageBuilder(storage.DefaultBuilder(dir)), goka.WithHasher(newHash))
		if err != nil {
			return fmt.Errorf("making a processor: %w", err)
		}
		processors.Go(func() error { return p.Run(ctx) })
		if err := p.WaitForReadyContext(ctx); err != nil {
			return errors.Join(err, processors.Wait())
		}
	}
	fmt.Print(peers.Ready)
	return processors.Wait()
}

// keyHash is the Java client's hash, which partitioned the events. Goka partitions rows by the hash of their
// key.
type keyHash struct{ key []byte }

func newHash() hash.Hash32 { return &keyHash{} }

func (h *keyHash) Write(b []byte) (int, error) { h.key = append(h.key, b...); return len(b), nil }
func (h *keyHash) Sum(b []byte) []byte         { return append(b, h.key...) }
func (h *keyHash) Reset()                      { h.key = h.key[:0] }
func (h *keyHash) Size() int                   { return 4 }
func (h *keyHash) BlockSize() int              { return 1 }
func (h *keyHash) Sum32() uint32               { return uint32(kafka.JavaPartition(h.key, math.MaxInt32)) }
