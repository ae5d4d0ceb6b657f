package main

import (
	"context"
	"net/url"
	"time"

	"deliverystat/api"
	"deliverystat/codecs"
	"deliverystat/internal/commands/config"
	"deliverystat/internal/commands/verification"
	"deliverystat/internal/domain/warnings"
	"deliverystat/processors/audit"
)

type verifyCommand struct {
	config.Deployment
	config.SchemaRegistry

	URL          string        `name:"url" help:"Check this replica's API instead of the counts table." placeholder:"http://HOST:PORT"`
	APITokenFile string        `name:"api-token-file" help:"Token file whose first token is sent to --url." placeholder:"FILE"`
	APICAFile    string        `name:"api-ca-file" help:"Additional CA certificates for --url, or the replica's own certificate (PEM)." placeholder:"FILE"`
	From         string        `help:"What to recount: table (its rows) or events (all that the input and sources retain)." default:"table" oneof:"table,events"`
	Timeout      time.Duration `help:"Timeout of the command." default:"10m"`

	replica verification.API // at --url; set by Check
}

// Check implements config.Checker.
func (c *verifyCommand) Check(problems *config.Problems) {
	c.Deployment.Check(problems)
	if c.From == "events" {
		c.SchemaRegistry.Check(problems)
	}
	if u, err := url.Parse(c.URL); c.URL != "" && (err != nil || u.Scheme == "" || u.Host == "") {
		problems.Add("url", "want http://host:port, got %q", c.URL)
	}
	c.replica.URL = c.URL
	if c.APITokenFile != "" {
		if tokens, err := api.ReadTokens(c.APITokenFile); err != nil {
			problems.Add("api-token-file", "%v", err)
		} else {
			c.replica.Token = config.NewSecret(tokens[0].Secret)
		}
	}
	var err error
	c.replica.Client, err = config.HTTPClient("api-ca-file", c.APICAFile)
	problems.AddEach(err)
	checkTimeout(c.Timeout, problems)
}

func (c *verifyCommand) run(ctx context.Context, p *process) error {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	var registry *config.SchemaRegistry
	if c.From == "events" {
		registry = &c.SchemaRegistry
	}
	source, cluster, err := p.openAudit(ctx, "verify", &c.Deployment, registry, c.Topics().DeliveryTable, c.Topics().CountsTable)
	if err != nil {
		return err
	}
	var report *audit.Report
	if c.URL == "" {
		report, err = source.Tables(ctx, c.From == "events")
	} else {
		defer c.replica.Client.CloseIdleConnections()
		report, err = source.Replica(ctx, &c.replica, c.From == "events")
	}
	if err != nil {
		return err
	}
	active, err := activeWarnings(ctx, cluster, &c.Deployment)
	if err != nil {
		return err
	}
	losses, others := c.splitWarnings(active)
	report.Notes = append(report.Notes, others...)
	return verification.Conclude(p.stdout, report, losses)
}

// splitWarnings returns the lines of the warnings that fail the verification, and of the others. A warning
// is the only trace of records that were skipped or lost and then deleted, so it fails a comparison with the events.
func (c *verifyCommand) splitWarnings(active []codecs.Warning) (losses, others []string) {
	for _, w := range active {
		line := warningLine(&w)
		if c.From == "events" && warnings.Describing(&w).Unread {
			losses = append(losses, line)
		} else {
			others = append(others, line)
		}
	}
	return losses, others
}
