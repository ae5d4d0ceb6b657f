package operate

import (
	"context"
	"fmt"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/internal/humanize"
	"deliverystat/internal/terminal"
	"deliverystat/operations/archive"
)

// ArchiveCommand is deliverystat archive.
type ArchiveCommand struct {
	config.Deployment

	To               string `help:"Destination directory or S3 location (required)." placeholder:"DIR|s3://BUCKET/PREFIX"`
	S3Endpoint       string `name:"s3-endpoint" help:"S3 endpoint, if not Amazon S3 (default: AWS_ENDPOINT_URL_S3). Credentials, region and CA come from the AWS CLI variables and files." placeholder:"URL"`
	Since            string `help:"First day to archive, such as 2026-11-30; earlier missing days are not an error." placeholder:"DAY"`
	AcceptOtherTopic bool   `help:"Continue an archive that was written from a different topic, as after a rebuild. Needed once."`

	// Set by Check.
	target archive.Target
	since  *archive.Day // nil without --since
}

// openTransactionTimeout exceeds the brokers' default transaction.max.timeout.ms of 15 minutes.
const openTransactionTimeout = 16 * time.Minute

// Check implements config.Checker.
func (c *ArchiveCommand) Check(problems *config.Problems) {
	c.Deployment.Check(problems)
	var err error
	c.target, err = archive.ParseTarget(c.To)
	problems.AddError("to", err)
	if err := archive.ReadS3(c.S3Endpoint).Check(); err != nil && c.target.Bucket != "" {
		problems.Add("s3-endpoint", "%v", err)
	}
	if c.Since != "" {
		day, err := archive.ParseDay(c.Since)
		problems.AddError("since", err)
		c.since = &day
	}
}

// Run implements command.Command.
func (c *ArchiveCommand) Run(ctx context.Context, p *command.Process) error {
	cluster, err := p.Connect(ctx, "archive", &c.Kafka, c.Hasher(), c.Topics().Summaries)
	if err != nil {
		return err
	}
	log := &archive.Log{Client: cluster.Client, Topic: c.Topics().Summaries, Patience: openTransactionTimeout}
	if err := log.Open(cluster.Admin); err != nil {
		return err
	}
	log.Waiting = func(partition int32, from int64) {
		p.Logger.Info("waiting for an open transaction", "topic", log.Topic, "partition", partition, "offset", from)
	}
	store, err := archive.Open(ctx, c.target, archive.ReadS3(c.S3Endpoint))
	if err != nil {
		return err
	}
	a := &archive.Archive{Log: log, Store: store, Now: time.Now(), Since: c.since, AcceptOtherTopic: c.AcceptOtherTopic}
	line := p.Progress()
	a.Progress = func(d archive.Day, done, of int64) { showArchiving(line, d, done, of) }
	a.Say = func(format string, args ...any) {
		line.Clear()
		_, _ = fmt.Fprintf(p.Stdout, format+"\n", args...) // a failed print must not fail the archive
	}
	defer line.Clear()
	return a.Run(ctx)
}

func showArchiving(line *terminal.Progress, d archive.Day, done, of int64) {
	line.Show("%s: %s of %s records, %d%%", d, humanize.Thousands(done), humanize.Thousands(of), 100*done/max(1, of))
}
