// Package status is deliverystat status. It composes the checks of other commands and of the replicas into one
// report, in which each problem has the command to run next. It only reads.
package status

import (
	"context"
	"errors"
	"fmt"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/internal/humanize"
	"deliverystat/internal/timeparse"
)

// Command has all flags of serve, so that the same arguments, variables and configuration file fit both.
type Command struct {
	config.OutputFlag
	config.AllFlag
	Timeout time.Duration `help:"Timeout of the command." default:"1m" argsonly:""`

	config.Kafka
	config.Serve
	config.Instance
	config.Listen
}

// Check implements config.Checker. It leaves out the files that only a replica opens, which another machine may lack.
func (c *Command) Check(problems *config.Problems) {
	c.Kafka.Check(problems)
	c.Naming.Check(problems)
	c.Format.Check(problems)
	c.CheckUnless(c.AllowUnsafe, problems)
	c.CheckSources(c.Topics(), problems)
	config.CheckTimeZone(c.TimeZone, problems)
	command.CheckTimeout(c.Timeout, problems)
}

// Run implements command.Command.
func (c *Command) Run(ctx context.Context, p *command.Process) error {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	cluster, err := p.Connect(ctx, "status", &c.Kafka, c.Hasher())
	if err != nil {
		return err
	}
	in := &inspection{settings: c, topics: c.Topics(), cluster: cluster, parsed: p.Parsed, report: newReport()}
	in.reader = &deployment.Reader{
		Cluster: cluster, Topics: c.Topics(), Sources: c.Names(), Zone: timeparse.Zone(c.TimeZone), StaleAfter: c.StaleAfter,
	}
	err = in.run(ctx)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("%w; --timeout=%v has elapsed: run the command again with a longer one", err, c.Timeout)
	}
	if err != nil {
		return cluster.ListMissingACLs(err, c.Deployment(), p.Parsed.PrintACLs())
	}
	if c.WantsJSON() {
		p.Out().JSON(in.report)
	} else {
		printReport(p.Out(), in.report, time.Now())
	}
	if !in.report.OK {
		return errors.New("found " + humanize.Count(len(in.report.Problems), "problem"))
	}
	return nil
}
