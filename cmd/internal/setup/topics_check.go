package setup

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/internal/humanize"
	"deliverystat/processors/topics"
)

type checkCommand struct {
	commonFlags
	config.Counting
	config.OutputFlag

	AcceptNewMeaning bool `help:"Describe a change of the settings as serve would apply it with this flag." group:"Counting"`
}

// Check implements config.Checker.
func (c *checkCommand) Check(problems *config.Problems) {
	c.commonFlags.Check(problems)
	c.CheckDimensions(problems)
	settings := c.settings()
	settings.CheckSourceProfiles(problems)
	settings.CheckDirect(problems)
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
	report := c.newReport(r, cluster)
	create := topics.OnBrokers(p.Parsed.CommandLine("topics create"), cluster.Size())
	err = failureOf(r, cluster, create)
	if report.OK = err == nil; c.WantsJSON() {
		p.Out().JSON(report)
		return err
	}
	out := p.Out()
	for _, f := range report.Findings {
		out.Line("%s: %s", f.Level, f.Detail)
	}
	for _, note := range report.Notes {
		out.Line("note: %s", note.Detail)
		out.Run(note.Command)
	}
	if err != nil {
		return err
	}
	if slices.ContainsFunc(r.Findings, isMissing) {
		out.Raw("create the missing topics with: " + create + "\n")
	}
	checked := humanize.Count(r.Existing, "topic")
	if len(c.Names()) > 0 {
		checked += " and " + humanize.Count(len(c.Names()), "source")
	}
	out.Line("%s are configured correctly", checked)
	return nil
}

// checkReport is the output of topics check --output=json.
type checkReport struct {
	OK       bool      `json:"ok"`
	Findings []finding `json:"findings"`
	Notes    []note    `json:"notes"`
}

type finding struct {
	Level  string `json:"level"`
	Detail string `json:"detail"`
}

type note struct {
	Detail  string `json:"detail"`
	Command string `json:"command,omitempty"`
}

func (c *checkCommand) newReport(r *deployment.TopicsReport, cluster *deployment.Topics) *checkReport {
	report := &checkReport{Findings: []finding{}, Notes: []note{}}
	levels := map[topics.Weight]string{topics.Warning: "warning", topics.Unsafe: "unsafe", topics.Broken: "wrong"}
	for _, f := range mergeUnreplicated(r.Findings) {
		report.Findings = append(report.Findings, finding{levels[f.Weight], f.Text})
	}
	for _, name := range r.MissingSources {
		report.Findings = append(report.Findings, finding{levels[topics.Broken], "source " + name + " does not exist"})
	}
	for _, text := range slices.Concat(r.Notes, r.Change) {
		report.Notes = append(report.Notes, note{Detail: text})
	}
	// A shorter retention can be deliberate, because summaries may have personal data. So only this command mentions it.
	summaries, bootstrap := c.Topics().Summaries, strings.Join(c.KafkaBrokers, ",")
	if words := topics.LongerRetention(summaries, cluster.Specs, cluster.Existing, bootstrap); words != nil {
		detail := fmt.Sprintf("topic %s keeps under %d days, so archive may not find all of last month. "+
			"To keep that many, set the chart's strimzi.summariesRetention, or without Strimzi, change the topic",
			summaries, topics.SummaryRetention/(24*time.Hour))
		report.Notes = append(report.Notes, note{detail, config.Quoted(append(words, c.ToolFlags()...)...)})
	}
	// No count depends on this bound, and some clusters refuse it. So it is no finding either.
	for _, spec := range cluster.Specs {
		if words := topics.EarlierCompaction(&spec, cluster.Existing, bootstrap); words != nil {
			detail := "topic " + spec.Name + " may keep replaced and deleted records for long, including personal data. If the cluster allows it, limit their wait for compaction"
			report.Notes = append(report.Notes, note{detail, config.Quoted(append(words, c.ToolFlags()...)...)})
		}
	}
	return report
}

func isMissing(f topics.Finding) bool { return f.Missing }

// failureOf returns nil if the check has passed. create is the command line of topics create.
func failureOf(r *deployment.TopicsReport, cluster *deployment.Topics, create string) error {
	failures := len(r.Failures) + len(r.MissingSources)
	missing := slices.ContainsFunc(r.Findings, isMissing)
	wrongSettings := slices.ContainsFunc(r.Failures, func(f topics.Finding) bool { return f.Setting != "" })
	unsafe := slices.ContainsFunc(r.Failures, func(f topics.Finding) bool { return f.Weight == topics.Unsafe })
	switch {
	case failures == 0:
		return nil
	case missing && !r.PartitionsAdded:
		return fmt.Errorf("topic check failed with %s; create the missing topics with: %s", humanize.Count(failures, "error"), create)
	case wrongSettings:
		return fmt.Errorf("topic check failed with %s; to print the commands that fix the settings, run: %s --dry-run", humanize.Count(failures, "error"), create)
	case unsafe && cluster.HasOneBroker():
		return fmt.Errorf("topic check failed with %s; %s", humanize.Count(failures, "error"), config.OneBrokerAdvice)
	default:
		return fmt.Errorf("topic check failed with %s", humanize.Count(failures, "error"))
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
