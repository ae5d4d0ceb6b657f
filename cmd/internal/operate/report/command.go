// Package report is deliverystat report. It reads the summaries from Kafka, so it needs no replica and no token.
package report

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/counting"
	"deliverystat/internal/memory"
	"deliverystat/model"
	"deliverystat/operations/archive"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/acl"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/operations/inspect/table"
	"deliverystat/operations/report"
)

// Command is deliverystat report.
type Command struct {
	config.Deployment
	PeriodFlags

	By     string          `help:"Print one row for each day, or for each value of a dimension (by its name or label) or of an attribute." placeholder:"DIMENSION|attr.NAME|day" argsonly:""`
	Where  command.Filters `help:"Only the deliveries with this value of a dimension or of attr.NAME. Repeat it for several fields." placeholder:"region=VALUE" sep:"none" argsonly:""`
	Failed []string        `help:"The statuses that are failed attempts, comma-separated (default: the profile's, and those whose names say so)." placeholder:"STATUS" argsonly:""`
	Output string          `short:"o" help:"Output format: text, json or csv." default:"text" oneof:"text,json,csv" argsonly:""`
	config.AllFlag
	config.ZoneFlag
	Timeout time.Duration `help:"Timeout of the command. The default counts only time without progress." default:"1m" argsonly:""`

	// Set by Check. Run adds to the query what depends on the table.
	query  report.Query
	labels model.DimensionLabels
}

// Check implements config.Checker.
func (c *Command) Check(problems *config.Problems) {
	c.Deployment.Check(problems)
	c.CheckZone(problems)
	command.CheckTimeout(c.Timeout, problems)
	c.labels, _ = c.Display()
	c.query.Period = c.period(time.Now(), c.Zone(), problems)
	c.checkBy(problems)
	for _, where := range c.Where {
		c.checkWhere(where, problems)
	}
}

func (c *Command) checkBy(problems *config.Problems) {
	if c.By == "" || c.By == string(report.Day) {
		c.query.By = report.Field(c.By)
		return
	}
	name, err := c.labels.Find(c.By)
	if err == nil {
		c.query.By, err = report.ParseField(name, c.labels)
	}
	if err != nil {
		problems.Add("by", "%v; --by=day has the days", err)
	}
}

func (c *Command) checkWhere(where string, problems *config.Problems) {
	name, value, valid := strings.Cut(command.ResolveWhere(where, c.labels, problems), "=")
	if !valid {
		if where == "" { // as from an unset variable, which must not select all deliveries
			command.CheckWhere(where, problems)
		}
		return
	}
	field, err := report.ParseField(name, c.labels)
	switch {
	case err != nil:
		problems.AddError("where", err)
	case slices.ContainsFunc(c.query.Where, func(f report.Filter) bool { return f.Field == field }):
		problems.Add("where", "%s is given twice, but a delivery has only one value; --by=%[1]s compares the values", field)
	default:
		c.query.Where = append(c.query.Where, report.Filter{Field: field, Value: value})
	}
}

// Run implements command.Command.
func (c *Command) Run(ctx context.Context, p *command.Process) error {
	cluster, err := c.connect(ctx, p)
	if err != nil {
		return err
	}
	p.KeepHeapCompact()
	var a *answer
	err = p.RunLong(ctx, c.Timeout, "choose a shorter period, or raise the limit; see "+memory.Guide, func(ctx context.Context) (err error) {
		a, err = c.read(ctx, p, cluster)
		return err
	})
	if err != nil {
		return err
	}
	switch c.Output {
	case "json":
		p.Out().JSON(a.object())
	case "csv":
		return a.printCSV(p)
	default:
		a.printText(p)
	}
	return nil
}

// connect also checks the ACLs, and that the topics exist.
func (c *Command) connect(ctx context.Context, p *command.Process) (*brokers.Cluster, error) {
	cluster, err := p.Connect(ctx, "report", &c.Kafka, c.Hasher())
	if err != nil {
		return nil, err
	}
	topics := c.Topics()
	err = cluster.RequireAccess(acl.Deployment{Topics: topics, Report: true}, p.Parsed.PrintACLs()+" --roles=report")
	if errors.As(err, new(*acl.MissingError)) {
		return nil, exit.With(exit.Usage, err)
	}
	if err != nil {
		return nil, err
	}
	return cluster, p.RequireCreated(cluster, topics.DeliveryTable, topics.CountsTable, topics.Summaries)
}

func (c *Command) read(ctx context.Context, p *command.Process, cluster *brokers.Cluster) (*answer, error) {
	reader := deployment.NewReader(cluster, &c.Deployment, c.Zone())
	state, err := reader.Read(ctx)
	if err != nil {
		return nil, err
	}
	if len(state.CheckpointRows) == 0 {
		return nil, errors.New("nothing has been counted yet; for the cause, run: " + p.Parsed.NextCommand("status"))
	}
	if err := c.completeQuery(state.CheckpointRows[0].Settings); err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	a := &answer{query: &c.query, labels: c.labels, doubts: reader.Doubts(ctx, state)}

	// The wait for a transaction ends before the timeout, so that the error names the transaction.
	log := &archive.Log{Client: cluster.Client, Topic: c.Topics().Summaries, Patience: c.Timeout / 2}
	if err := log.Open(cluster.Admin); err != nil {
		return nil, err
	}
	now := time.Now()
	if a.Result, err = report.Read(ctx, log, &c.query, now); err != nil {
		return nil, err
	}
	a.addDoubts(counting.RuleChangeIn(state.CheckpointRows...), now)
	return a, exit.With(exit.Usage, c.checkAttributes(a.Result))
}

// completeQuery adds the settings of the table, and the failed attempts.
func (c *Command) completeQuery(stored []model.Setting) (err error) {
	c.query.Settings, err = table.Profiles(c.KnownProfiles()).ParseSettings(stored)
	if err != nil {
		return err
	}
	l := c.query.Settings.Lifecycle
	if len(c.Failed) == 0 {
		c.query.Failed = report.FailedAttempts(l)
	}
	for _, name := range c.Failed {
		status, known := l.Find(name)
		if !known {
			return fmt.Errorf("--failed: %q is no status of the profile", name)
		}
		c.query.Failed = append(c.query.Failed, l.Name(status))
	}
	return nil
}

// checkAttributes refuses a mistyped attribute. The profile alone cannot decide, because a source may have its own
// profile, and summaries keep an attribute that the profile has dropped.
func (c *Command) checkAttributes(r *report.Result) error {
	if r.OldestClosing.IsZero() { // without summaries, any name may be right
		return nil
	}
	known := slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.AttributeNames(), r.Attributes))))
	for _, name := range c.query.Attributes() {
		switch {
		case len(known) == 0:
			return fmt.Errorf("attr.%s is unknown: the profile and the summaries have no attributes; see docs/reference/attributes.md", name)
		case !slices.Contains(known, name):
			return fmt.Errorf("attr.%s is unknown: the profile and the summaries have the attributes %s", name, strings.Join(known, ", "))
		}
	}
	return nil
}
