package topicscmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/base/command"
	"deliverystat/cmd/internal/base/config"
	"deliverystat/cmd/internal/base/deployment"
	"deliverystat/internal/text/plural"
	"deliverystat/processors/topics"
)

type checkCommand struct {
	commonFlags
	config.Counting

	AcceptNewMeaning bool `help:"Describe a change of the settings as serve would apply it with this flag." group:"Counting"`
}

// Check implements config.Checker.
func (c *checkCommand) Check(problems *config.Problems) {
	c.commonFlags.Check(problems)
	c.CheckDimensions(problems)
}

// Run implements command.Command.
func (c *checkCommand) Run(ctx context.Context, p *command.Process) error {
	settings := c.settings()
	settings.Counting = c.Counting
	settings.AcceptNewMeaning = c.AcceptNewMeaning
	cluster, err := c.connect(ctx, p, settings)
	if err != nil {
		return err
	}
	r := cluster.Check(ctx)
	labels := map[topics.Weight]string{topics.Warning: "warning", topics.Unsafe: "unsafe", topics.Broken: "wrong"}
	for _, f := range mergeUnreplicated(r.Findings) {
		p.Printf("%s: %s\n", labels[f.Weight], f.Text)
	}
	for _, name := range r.MissingSources {
		p.Printf("wrong: source %s does not exist\n", name)
	}
	for _, note := range slices.Concat(r.Notes, r.Change) {
		p.Printf("note: %s\n", note)
	}
	// A shorter retention can be deliberate, because summaries may have personal data. So only this command mentions it.
	summaries := c.Topics().Summaries
	if words := topics.LongerRetention(summaries, cluster.Specs, cluster.Existing, strings.Join(c.KafkaBrokers, ",")); words != nil {
		p.Printf("note: topic %s keeps under %d days, so archive may not find all of last month. "+
			"To keep that many, set the chart's strimzi.summariesRetention, or without Strimzi, run:\n  %s\n",
			summaries, topics.SummaryRetention/(24*time.Hour), config.Quoted(append(words, c.ToolFlags()...)...))
	}
	failures := len(r.Failures) + len(r.MissingSources)
	missing := slices.ContainsFunc(r.Findings, func(f topics.Finding) bool { return f.Missing })
	wrongSettings := slices.ContainsFunc(r.Failures, func(f topics.Finding) bool { return f.Setting != "" })
	unsafe := slices.ContainsFunc(r.Failures, func(f topics.Finding) bool { return f.Weight == topics.Unsafe })
	create := topics.OnBrokers(p.Parsed.CommandLine("topics create"), cluster.Size())
	switch {
	case failures == 0:
		if missing {
			p.Printf("create the missing topics with: %s\n", create)
		}
		checked := plural.Count(r.Existing, "topic")
		if len(c.Names()) > 0 {
			checked += " and " + plural.Count(len(c.Names()), "source")
		}
		p.Printf("%s are configured correctly\n", checked)
		return nil
	case missing && !r.PartitionsAdded:
		return fmt.Errorf("topic check failed with %s; create the missing topics with: %s", plural.Count(failures, "error"), create)
	case wrongSettings:
		return fmt.Errorf("topic check failed with %s; to print the commands that fix the settings, run: %s --dry-run", plural.Count(failures, "error"), create)
	case unsafe && cluster.HasOneBroker():
		return fmt.Errorf("topic check failed with %s; %s", plural.Count(failures, "error"), config.OneBrokerAdvice)
	default:
		return fmt.Errorf("topic check failed with %s", plural.Count(failures, "error"))
	}
}

// mergeUnreplicated says once that topics have a single replica. The other findings stay apart, because each is
// repaired in its own topic.
func mergeUnreplicated(findings []topics.Finding) []topics.Finding {
	var unreplicated, others []topics.Finding
	for _, f := range findings {
		if f.Weight == topics.Unsafe && f.Setting == "" {
			unreplicated = append(unreplicated, f)
		} else {
			others = append(others, f)
		}
	}
	return append(deployment.ByCause(unreplicated), others...)
}
