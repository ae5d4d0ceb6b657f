package setup

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/internal/terminal"
	"deliverystat/operations/exit"
	"deliverystat/operations/setup/market"
	"deliverystat/processors/simulator"
)

// SimulateCommand is deliverystat simulate.
type SimulateCommand struct {
	config.Deployment

	Live          bool          `help:"Send the demo's deliveries in real time until stopped. Begins with the past day, or with the backlog since an earlier run with the same --seed."`
	Events        int           `help:"Number of records, including duplicates and malformed ones." default:"10000"`
	Deliveries    int           `help:"Number of deliveries; 0 for a sixth of --events." default:"0"`
	Rate          float64       `help:"Records per second; 0 for unlimited." default:"0"`
	Seed          int64         `help:"Random seed." default:"1"`
	FirstNumber   int           `help:"Number of the first delivery. Choose a higher number to add deliveries in a second run." default:"1"`
	Duplicates    float64       `help:"Fraction of events that are duplicates." default:"0"`
	OutOfOrder    float64       `help:"Fraction of events that arrive out of order." default:"0"`
	Late          float64       `help:"Fraction of events that arrive after their delivery ended." default:"0"`
	Malformed     float64       `help:"Fraction of records that are malformed." default:"0"`
	UnknownStatus float64       `help:"Fraction of events with an unknown status." default:"0"`
	Promised      float64       `help:"Fraction of deliveries with a promised time." default:"0"`
	Scheduled     float64       `help:"Fraction of deliveries with a start time." default:"0"`
	Reassigned    float64       `help:"Fraction of deliveries that their first courier drops." default:"0"`
	ClockSkew     time.Duration `help:"Clock skew between the simulated producers." default:"0s"`
	Truth         string        `help:"Write the expected counts to this file." placeholder:"FILE"`
}

// Check implements config.Checker.
func (c *SimulateCommand) Check(problems *config.Problems) {
	c.Deployment.Check(problems)
	c.CheckSimulated(problems)
	command.CheckNotNegative("rate", c.Rate, problems)
	command.CheckNotNegative("seed", c.Seed, problems)
	if c.Deliveries < 0 {
		problems.Add("deliveries", "want 0 or more, got %d", c.Deliveries)
		return
	}
	if err := c.options(time.Now()).Validate(); err != nil {
		for line := range strings.Lines(err.Error()) {
			flag, text, _ := strings.Cut(strings.TrimSpace(line), " ")
			problems.Add(flag, "%s", text)
		}
	}
}

func (c *SimulateCommand) options(end time.Time) simulator.Options {
	deliveries := cmp.Or(c.Deliveries, max(1, c.Events/6))
	return simulator.Options{
		Events: c.Events, Deliveries: deliveries, Seed: uint64(c.Seed), FirstNumber: c.FirstNumber,
		Duplicates: c.Duplicates, OutOfOrder: c.OutOfOrder, Late: c.Late, Malformed: c.Malformed,
		UnknownStatus: c.UnknownStatus, ClockSkew: c.ClockSkew, End: end,
		Schedules: simulator.Schedules{Promised: c.Promised, Scheduled: c.Scheduled, Reassigned: c.Reassigned},
	}
}

// Run implements command.Command.
func (c *SimulateCommand) Run(ctx context.Context, p *command.Process) error {
	if c.Live {
		if err := checkLive(p); err != nil {
			return err
		}
	}
	topic := c.Topics().Events
	cluster, err := p.Connect(ctx, "simulate", &c.Kafka, c.Hasher())
	if err != nil {
		return err
	}
	if err := p.RequireCreated(cluster, topic); err != nil {
		return err
	}
	if c.Live {
		return c.runLive(ctx, p, cluster)
	}
	simulated, err := simulator.New(c.options(time.Now()))
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	producer, err := market.NewProducer(ctx, cluster.Config, topic, nil)
	if err != nil {
		return exit.With(exit.Unreachable, err)
	}
	if terminal.Is(p.Stderr) {
		defer market.Progress(p.Stderr, c.Events, producer.Sent)()
	}
	err = market.Produce(ctx, simulated.Next, producer, c.Rate)
	if err = cmp.Or(err, producer.Close()); err != nil {
		return fmt.Errorf("stopped after %d of %d events: %w", producer.Sent(), c.Events, err)
	}
	if c.Truth != "" {
		if err := writeTruth(c.Truth, simulated.Truth()); err != nil {
			return err
		}
	}
	p.Printf("%d events sent to %s\n", producer.Sent(), topic)
	return nil
}

func writeTruth(path string, truth simulator.Truth) error {
	b, err := json.MarshalIndent(truth, "", "  ")
	if err != nil {
		return fmt.Errorf("encoding expected counts: %w", err)
	}
	if err := os.WriteFile(path, append(b, '\n'), 0o644); err != nil { //nolint:gosec // G306: numbers for everybody
		return fmt.Errorf("writing expected counts: %w", err)
	}
	return nil
}
