// Package counts is deliverystat counts. It reads the counts table from Kafka, so it needs no replica and no token.
package counts

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/counting"
	"deliverystat/internal/backoff"
	"deliverystat/internal/memory"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/table"
)

// watchInterval is the pause between two readings of --watch.
const watchInterval = 2 * time.Second

// Command is deliverystat counts.
type Command struct {
	config.Deployment

	By    string `help:"Print one row for each value of this counted dimension, given by its name or label." placeholder:"DIMENSION" argsonly:""`
	Where string `help:"Count only the deliveries with this value of a counted dimension." placeholder:"region=VALUE" argsonly:""`
	Watch bool   `short:"w" help:"Follow the counts until Ctrl-C." argsonly:""`
	config.OutputFlag
	config.AllFlag
	config.ZoneFlag
	Timeout time.Duration `help:"Timeout of one reading. The default counts only time without progress." default:"1m" argsonly:""`

	labels model.DimensionLabels // of the profile; set by Check, which also replaces those in By and Where
}

// Check implements config.Checker.
func (c *Command) Check(problems *config.Problems) {
	c.Deployment.Check(problems)
	c.CheckZone(problems)
	command.CheckTimeout(c.Timeout, problems)
	c.labels, _ = c.Display()
	var err error
	c.By, err = c.labels.Find(c.By)
	problems.AddError("by", err)
	c.Where = command.ResolveWhere(c.Where, c.labels, problems)
	switch {
	case c.By != "" && c.Where != "":
		problems.AddLine("counts takes --by or --where, but not both; the API combines them for live deliveries: %s", c.request("stuck"))
	case strings.HasPrefix(c.dimension(), "attr."):
		problems.AddLine("the counts table has no attributes; the API counts live deliveries by them: %s", c.request())
	}
}

// dimension returns the dimension of --by or --where, or "".
func (c *Command) dimension() string {
	name, _, _ := strings.Cut(c.Where, "=")
	return c.By + name
}

// request returns the request for the same selection, with further parameters that are true.
func (c *Command) request(options ...string) string {
	var parameters []string
	if c.By != "" {
		parameters = append(parameters, "by="+url.QueryEscape(c.By))
	}
	if name, value, found := strings.Cut(c.Where, "="); found {
		parameters = append(parameters, url.QueryEscape(name)+"="+url.QueryEscape(value))
	}
	for _, option := range options {
		parameters = append(parameters, option+"=true")
	}
	return "GET /v1/counts?" + strings.Join(parameters, "&")
}

// Run implements command.Command.
func (c *Command) Run(ctx context.Context, p *command.Process) error {
	cluster, err := p.Connect(ctx, "counts", &c.Kafka, c.Hasher())
	if err != nil {
		return err
	}
	if err := p.RequireCreated(cluster, c.Topics().DeliveryTable, c.Topics().CountsTable); err != nil {
		return err
	}
	reader := deployment.NewReader(cluster, &c.Deployment, c.Zone())
	counts := table.NewCountsReader(cluster.Client, c.Topics().CountsTable)
	var shown *report
	for {
		var r *report
		err := p.RunLong(ctx, c.Timeout, "raise the limit; see "+memory.Guide, func(ctx context.Context) (err error) {
			r, err = c.read(ctx, p, reader, counts)
			return err
		})
		switch {
		case c.Watch && ctx.Err() != nil:
			return nil //nolint:nilerr // Ctrl-C is how --watch ends
		case err != nil:
			return err
		case shown == nil || p.Out().IsTerminal() && !c.WantsJSON() || r.differsFrom(shown):
			c.print(p, r)
			shown = r
		}
		if !c.Watch || p.Out().Err() != nil || backoff.Pause(ctx, watchInterval) != nil {
			return nil //nolint:nilerr // Ctrl-C ends the pause, and the process reports a failure to print
		}
	}
}

// read returns the current report.
func (c *Command) read(ctx context.Context, p *command.Process, reader *deployment.Reader, counts *table.CountsReader) (*report, error) {
	// The state comes first, so that the counts are never older than it says.
	state, err := reader.Read(ctx)
	if err != nil {
		return nil, err
	}
	doubts := reader.Doubts(ctx, state)
	snapshot, err := counts.Read(ctx)
	if err != nil {
		return nil, err
	}
	rows := state.CheckpointRows
	if snapshot == nil || !snapshot.Complete || len(rows) == 0 {
		return nil, errors.New("the counts table does not have the counts of all partitions yet; for the cause, run: " + p.Parsed.NextCommand("status"))
	}
	if err := c.checkDimension(counting.ValueOf(rows[0].Settings, "dimensions")); err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	var lifecycle *model.Lifecycle
	if settings, err := table.Profiles(c.KnownProfiles()).ParseSettings(rows[0].Settings); err == nil { // the table names its statuses itself
		lifecycle = settings.Lifecycle
	}
	r := newReport(snapshot, lifecycle, c.By, c.Where)
	doubts.Notes = append(doubts.Notes, r.Notes...)
	r.Doubts = doubts
	r.AsOf.SetPosition(snapshot)
	return r, nil
}

// checkDimension returns an error unless the setting dimensions of the table has the selected dimension.
func (c *Command) checkDimension(counted string) error {
	name := c.dimension()
	if name == "" || slices.Contains(strings.Split(counted, ","), name) {
		return nil
	}
	var described []string
	for dimension := range strings.SplitSeq(counted, ",") {
		described = append(described, c.labels.Describe(dimension))
	}
	refusal := fmt.Sprintf("%q is not a counted dimension: this deployment counts by %s", name, strings.Join(described, ", "))
	if counted == "" {
		refusal = fmt.Sprintf("%q is not a counted dimension: this deployment has none", name)
	}
	if _, known := model.ParseDimension(name); known {
		return errors.New(refusal + "; see --dimensions of serve")
	}
	return fmt.Errorf("%s; if it is an attribute, the API counts live deliveries by it: GET /v1/counts?by=attr.%s", refusal, url.QueryEscape(name))
}
