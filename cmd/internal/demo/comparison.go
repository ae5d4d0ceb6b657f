package demo

import (
	"context"
	"io"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/correct"
	"deliverystat/internal/backoff"
)

// comparisonInterval is the chart's default. Each run reads the whole table.
const comparisonInterval = 15 * time.Minute

// compareRegularly compares the counts with db now, and then at each interval until ctx ends.
func (o *Options) compareRegularly(ctx context.Context, db *database, brokers []string) error {
	for {
		err := o.compare(ctx, db, brokers)
		// Differences are no reason to stop: the user may have sent other events to the broker.
		if err != nil && ctx.Err() == nil {
			o.Logger.Warn("the comparison with the simulated database has failed", "error", err)
		}
		err = backoff.Pause(ctx, comparisonInterval)
		if err != nil {
			return err
		}
	}
}

// compare runs reconcile --record on an export of db.
func (o *Options) compare(ctx context.Context, db *database, brokers []string) error {
	export, at, err := db.export()
	if err != nil {
		return err
	}
	// The command is not parsed from the environment, whose variables may name a real deployment or ask for --apply.
	deployment := config.Deployment{Kafka: config.Kafka{KafkaBrokers: brokers}, Naming: o.Naming, Format: o.Format, Sourcing: o.Sourcing, Safety: o.Safety}
	c := &correct.ReconcileCommand{
		Flags:     correct.Flags{Deployment: deployment, By: instance, Timeout: comparisonInterval},
		FileFlags: correct.FileFlags{File: "-"},
		AsOf:      at.Format(time.RFC3339Nano), InFlight: 10 * time.Second, Record: comparisonInterval.String(), Output: "text",
		TimeZone: o.TimeZone, StuckAfter: o.StuckAfter,
	}
	p := &command.Process{Stdin: export, Stdout: io.Discard, Stderr: io.Discard, Logger: o.Logger}
	return p.Execute(ctx, c)
}
