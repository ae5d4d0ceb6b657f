package status

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/desk"
	"deliverystat/health/comparison"
	"deliverystat/health/warnings"
	"deliverystat/internal/humanize"
	"deliverystat/internal/plaintext"
	"deliverystat/internal/terminal"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/processors/topics"
)

// inspection fills a report. It adds causes before their effects, so the first problem is the one to begin with.
type inspection struct {
	settings *Command
	topics   model.Topics
	cluster  *brokers.Cluster
	reader   *deployment.Reader
	parsed   *config.Parsed
	report   *report

	missingTopics    []string
	blocked          bool // a hanging transaction explains why the processors do not advance
	otherDeployment  bool // the topics seem to belong to one
	repairMayHarm    bool // see warnings.RepairCaution
	needsAllowUnsafe bool // the only broker makes the topics unsafe, and the flag is not set
}

func (in *inspection) run(ctx context.Context) error {
	hasTables, err := in.checkTopics(ctx)
	if err == nil && hasTables {
		err = in.checkCounting(ctx)
	}
	in.report.OK = len(in.report.Problems) == 0
	return err
}

func (in *inspection) addProblem(kind, detail, next string) {
	in.addCutProblem(kind, terminal.Message{Text: detail, Command: next})
}

// addCutProblem adds a problem of which a terminal shows only the finding.
func (in *inspection) addCutProblem(kind string, m terminal.Message) {
	in.report.Problems = append(in.report.Problems, problem{kind, plaintext.Printable(m.Text), m.Command, m.Finding, m.Page})
}

func (in *inspection) addNotes(notes ...string) {
	for _, note := range notes {
		in.report.Notes = append(in.report.Notes, terminal.Message{Text: note})
	}
}

// checkTopics reports whether the topics exist that the other checks read.
func (in *inspection) checkTopics(ctx context.Context) (hasTables bool, err error) {
	result, err := deployment.CheckTopics(ctx, in.cluster, &in.settings.Serve)
	if err != nil {
		return false, err
	}
	in.addNotes(result.Notes...)
	in.otherDeployment = result.OtherDeployment != ""
	var needed []string
	for _, f := range result.Findings {
		if !f.Missing {
			continue
		}
		in.missingTopics = append(in.missingTopics, f.Topic)
		askedFor := f.Topic == in.topics.Notifications || f.Topic == in.topics.OpenNotifications // only checked with --notify
		if f.Without == "" || askedFor {
			needed = append(needed, f.Topic)
		} else if result.Existing > 0 {
			in.addNotes(f.Text)
		}
	}
	in.report.Topics = topicsState{Prefix: in.settings.TopicPrefix, Existing: result.Existing, Missing: len(in.missingTopics)}
	switch {
	case result.Existing == 0:
		in.addProblem(topicsMissing, "the topics do not exist; if the deployment does, check --topic-prefix", in.createTopics())
	case len(needed) > 0 && !result.PartitionsAdded:
		in.addProblem(topicsMissing, "topics are missing: "+strings.Join(needed, ", "), in.createTopics())
	}
	for _, f := range deployment.ByCause(result.Failures) {
		switch {
		case f.Missing:
		case f.Weight == topics.Unsafe && f.Setting == "" && in.cluster.HasOneBroker():
			in.needsAllowUnsafe = true
			in.addProblem(topicMisconfigured, f.Text, in.parsed.NextCommand("status")+" --allow-unsafe")
		case f.Setting != "":
			in.addProblem(topicMisconfigured, f.Text, in.createTopics("--dry-run"))
		default:
			in.addProblem(topicMisconfigured, f.Text, in.parsed.NextCommand("topics check"))
		}
	}
	if in.needsAllowUnsafe {
		in.addNotes(config.OneBrokerAdvice)
	}
	if len(result.Change) > 0 { // a replica with these settings has the warning of that name, or refuses to start
		in.addProblem(warnings.SettingsDiffer, result.Change[0], in.parsed.NextCommand("topics check"))
	}
	required := []string{in.topics.Events, in.topics.DeliveryTable, in.topics.CountsTable}
	return !slices.ContainsFunc(required, func(topic string) bool { return slices.Contains(needed, topic) }), nil
}

func (in *inspection) checkCounting(ctx context.Context) error {
	if err := in.checkProcessors(); err != nil {
		return err
	}
	if err := in.checkHanging(ctx); err != nil {
		return err
	}
	watched, err := in.watchProgress(ctx)
	if err != nil {
		return err
	}
	state, err := in.reader.Read(ctx)
	if err != nil {
		return err
	}
	in.addNotes(state.Notes...)
	in.checkThresholds(cmp.Or(state.Desk, &desk.State{}))
	if state.Desk != nil {
		in.report.Comparison = &lastComparison{}
	}
	facts := state.Facts
	in.repairMayHarm = warnings.RepairCaution(facts.Comparison) != ""
	if in.stopped() { // which is a problem already, and explains why no source has a consumer
		facts.Sources = slices.DeleteFunc(facts.Sources, func(s model.SourceStatus) bool { return s.State == model.SourceUnassigned })
	}
	in.checkProgress(watched, facts)
	in.checkWarnings(facts)
	in.checkCounts(facts.Counts)
	in.checkAttributes(state.OutdatedAttributes)
	in.checkComparison(facts)
	return in.checkNotifications(ctx, facts)
}

func (in *inspection) checkThresholds(state *desk.State) {
	lifecycle := in.settings.Lifecycle()
	defaults, _ := in.settings.Stuck(lifecycle) // serve reports an invalid flag
	if finding := in.settings.UnreachableThresholds(state.InForce(lifecycle, defaults, time.Now()).Limits); finding != "" {
		in.addNotes(finding)
	}
}

func (in *inspection) checkProcessors() error {
	members, err := kafka.Members(in.cluster.Admin, in.topics.DeliveryGroup)
	if kafka.Forbidden(err) {
		in.addNotes("the processors are unknown without the Describe permission on consumer group " + in.topics.DeliveryGroup)
		return nil
	}
	if err != nil {
		return err
	}
	in.report.Processors = slices.AppendSeq([]string{}, maps.Keys(members))
	slices.Sort(in.report.Processors)
	if in.stopped() {
		const detail = "no processor is running, so the counts stand still: " +
			"if replicas are running, their /readyz names the cause, such as a full disk; otherwise start a replica"
		in.addProblem(noProcessor, detail, in.serve())
	}
	return nil
}

// stopped reports whether it is known that no processor is running.
func (in *inspection) stopped() bool {
	return in.report.Processors != nil && len(in.report.Processors) == 0
}

func (in *inspection) checkWarnings(facts *warnings.Facts) {
	all := warnings.Of(facts)
	if !in.settings.WantsJSON() {
		all = warnings.WithoutRepeats(all)
	}
	for _, w := range all {
		in.report.Warnings = append(in.report.Warnings, w)
		m := command.WarningMessage("", &w)
		m.Command = in.commandFor(&w)
		in.addCutProblem(w.Type, m)
	}
	for _, stop := range warnings.Interrupted(facts) {
		topic := cmp.Or(stop.Source, in.topics.Events)
		finding := fmt.Sprintf("topic %s was busy, and has had no event since %s: check its producer", topic, stop.EventTime.Format(time.RFC3339))
		in.addCutProblem(sourceInterrupted, terminal.Message{
			Finding: finding, Command: in.reconcile(), Page: "docs/troubleshooting/a-feed-has-stopped.md",
			Text: finding + ", and whether the database has newer changes; " +
				"if the pause is expected, run deliverystat warnings acknowledge source_silent " + topic,
		})
	}
}

func (in *inspection) checkCounts(counts *model.Counts) {
	var live int64
	wrong := slices.Collect(maps.Keys(counts.Drift)) // as the last audits have found
	for _, c := range counts.All.Counts {
		live += c.Live
		if c.Status == model.UnknownName {
			in.report.unknown = c.Live
		}
		if c.Live < 0 {
			wrong = append(wrong, c.Status)
		}
	}
	in.report.Live = &live
	in.report.UnknownStatuses = append(in.report.UnknownStatuses, warnings.UnknownNames(counts)...)
	for _, s := range counts.Overruled[:min(len(counts.Overruled), maxOverruled)] {
		in.report.OverruledStatuses = append(in.report.OverruledStatuses, overruledStatus{Name: s.Name, Events: s.Events})
	}
	for _, r := range counts.Rejected {
		in.report.Rejected = append(in.report.Rejected, rejected{Topic: cmp.Or(r.Source, in.topics.Events), Reason: r.Reason, Count: r.Count})
	}
	for _, removed := range counts.Removed {
		in.addNotes("the counts may include deliveries of " + removed.Source + ", which is no source of any processor now")
	}
	if len(wrong) > 0 {
		slices.Sort(wrong)
		in.addProblem(countDrift, "the counts of "+strings.Join(slices.Compact(wrong), ", ")+" differ from the rows", in.parsed.NextCommand("verify"))
	}
	isMisplaced := func(w model.Warning) bool { return w.Type == warnings.EventsMisplaced }
	if counts.EventTime == model.None && !slices.ContainsFunc(in.report.Warnings, isMisplaced) { // which names the cause
		detail := "nothing has been counted yet: check that topic " + in.eventsTopic("") + " has events, and that the profile reads them"
		if len(in.report.Sources) == 0 {
			detail += "; to count an existing topic, set --sources"
		}
		in.addProblem(nothingCounted, detail, in.checkProfile(""))
	}
}

// checkAttributes leaves out a retired source, which reread cannot read.
func (in *inspection) checkAttributes(outdated []string) {
	for _, source := range in.report.Sources {
		if slices.Contains(outdated, source.Topic) {
			in.addNotes("the mapping of the named attributes of " + source.Topic + " has changed, and earlier events keep the values " +
				"that were read then: run " + in.parsed.NextCommand("reread"))
		}
	}
}

func (in *inspection) checkComparison(facts *warnings.Facts) {
	record := facts.Comparison
	if record == nil {
		return
	}
	in.report.Comparison = &lastComparison{
		Differences: record.Differences(), Repaired: record.Repaired, LeftOut: record.LeftOut, NotProved: record.NotProved,
		Forgotten: record.Forgotten, Protected: record.Protected, Overdue: record.Overdue(facts.Now), Stalled: record.Stall != nil,
	}
	if a := record.Attributes; a != nil {
		in.report.Comparison.Attributes = &comparedAttributes{Differences: a.Differences, Repaired: a.Repaired}
	}
	if record.Refusal != nil {
		in.report.Comparison.refusal = record.Refusal.Reason
	}
	if !record.ComparedAt.IsZero() {
		in.report.Comparison.ComparedAt = new(record.ComparedAt.UTC())
	}
	if record.Forgotten > 0 {
		in.addNotes(fmt.Sprintf("the counts lack %s of the database, older than --abandon-after and unknown to deliverystat: "+
			"close such rows in the database, or, if they are under way, export only them and run %s",
			humanize.Count(record.Forgotten, "live row"), in.reconcile("--apply", "--partial")))
	}
	if record.Protected > 0 {
		in.addNotes(comparison.DescribeProtected(record.Protected))
	}
	recordAgain := in.reconcile("--record=" + record.Interval().String())
	switch overdue := in.report.Comparison.Overdue; {
	case overdue && record.Stall != nil:
		in.addProblem(comparisonOverdue, record.Stall.String(), recordAgain)
	case overdue:
		in.addProblem(comparisonOverdue, "three promised comparisons with the database are missing: repair the job, or record a current export yourself",
			recordAgain)
	case record.Stall != nil:
		in.addNotes(record.Stall.String())
	}
}
