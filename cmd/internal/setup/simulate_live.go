package setup

import (
	"context"
	"errors"
	"slices"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/kafka"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/operations/setup/market"
)

// searchedRecords at the end of the input reach back beyond what a user has sent since the last run.
const searchedRecords = 50_000

// checkLive rejects the flags that only describe a fixed number of events.
func checkLive(p *command.Process) error {
	var errs []error
	for _, flag := range []string{
		"events", "deliveries", "rate", "first-number", "duplicates", "out-of-order", "late", "malformed",
		"unknown-status", "promised", "scheduled", "reassigned", "clock-skew", "truth",
	} {
		if p.Parsed.IsArgument(flag) {
			errs = append(errs, errors.New("--"+flag+": has no effect with --live; remove one of the two flags"))
		}
	}
	return exit.With(exit.Usage, errors.Join(errs...))
}

// runLive sends the market until ctx ends, which is its ordinary end.
func (c *SimulateCommand) runLive(ctx context.Context, p *command.Process, cluster *brokers.Cluster) error {
	topic := c.Topics().Events
	sent, err := kafka.LastOfTopics(ctx, cluster.Client, searchedRecords, topic)
	if err != nil {
		return err
	}
	m := market.Continuing(c.Lifecycle(), uint64(c.Seed), slices.Concat(sent...), time.Now())
	producer, err := market.NewProducer(ctx, cluster.Config, topic, nil)
	if err != nil {
		return exit.With(exit.Unreachable, err)
	}
	p.Printf("sending the past events to %s, and then new events in real time; Ctrl-C stops\n", topic)
	err = errors.Join(m.Run(ctx, producer), producer.Close())
	if ctx.Err() != nil {
		err = nil // the next run sends what a stopped broker has not taken
	}
	p.Printf("%d events sent to %s\n", producer.Sent(), topic)
	return err
}
