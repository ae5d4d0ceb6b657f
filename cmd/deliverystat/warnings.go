package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/brokers"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/verify"
	"deliverystat/codecs"
	"deliverystat/desk"
	"deliverystat/desk/store"
	"deliverystat/internal/health/ledger"
	"deliverystat/internal/health/warnings"
	"deliverystat/processors"
	"deliverystat/processors/audit"
	"deliverystat/views"
)

// warningsCommand shows and acknowledges the incidents that the processors have recorded.
type warningsCommand struct {
	List        warningsListCommand        `cmd:"" help:"List recorded warnings, including acknowledged ones. Transient warnings are only in /v1/counts." example:"warnings list --kafka-brokers=localhost:9092"`
	Acknowledge warningsAcknowledgeCommand `cmd:"" help:"Remove a recorded warning from responses until its cause recurs." example:"warnings acknowledge events_lost --note=republished --kafka-brokers=localhost:9092"`
}

// warningsTimeout bounds each of these commands.
const warningsTimeout = time.Minute

type warningsListCommand struct{ rulesOptions }

func (c *warningsListCommand) run(ctx context.Context, p *process) error {
	ctx, cancel := context.WithTimeout(ctx, warningsTimeout)
	defer cancel()
	topic, cluster, err := c.topic(ctx, p)
	if err != nil {
		return err
	}
	facts, err := recordedFacts(ctx, cluster, c.Topics())
	if err != nil {
		return err
	}
	state, err := topic.Read(ctx, cluster.Client)
	if err != nil {
		return err
	}
	facts.Calendar = calendarOf(state)
	incidents := warnings.Incidents(facts)
	if len(incidents) == 0 {
		p.printf("no recorded warnings\n")
	}
	printIncidents(p, facts, incidents, state)
	printRewind(p, incidents, c.Topics().Events)
	return nil
}

// printRewind prints the first skipped offset of every partition, since a warning names only a few.
func printRewind(p *process, incidents []codecs.Incident, input string) {
	var lines []string
	for _, in := range incidents {
		if in.Cause == codecs.CauseOffsetReset {
			lines = append(lines, fmt.Sprintf("%s,%d,%d\n", cmp.Or(in.Source, input), in.Partition, in.From))
		}
	}
	if slices.Sort(lines); lines != nil {
		p.printf("\nFirst skipped offsets, for kafka-consumer-groups.sh --reset-offsets --from-file:\n%s", strings.Join(lines, ""))
	}
}

type warningsAcknowledgeCommand struct {
	rulesOptions

	Type  string `arg:"" help:"events_refused, events_skipped, events_lost, events_misplaced, profile_changed, event_time_shifted, stream_time_ahead, field_missing, source_silent or events_ignored."`
	Topic string `arg:"" optional:"" help:"Only the warnings about this source, or the input (default: all)."`
	Note  string `help:"What was done about it." placeholder:"TEXT"`
	By    string `help:"Author of the acknowledgment (default: your user name)." placeholder:"NAME"`
}

// Check implements config.Checker.
func (c *warningsAcknowledgeCommand) Check(problems *config.Problems) {
	c.Deployment.Check(problems)
	if types := warnings.IncidentTypes(); !slices.Contains(types, c.Type) {
		problems.AddLine("cannot acknowledge %q: want one of %s; other warnings end when their cause does", c.Type, strings.Join(types, ", "))
	}
	var err error
	c.By, err = author(c.By)
	problems.AddError("by", err)
	c.Note, err = desk.Note(c.Note)
	problems.AddError("note", reason(err))
}

func (c *warningsAcknowledgeCommand) run(ctx context.Context, p *process) error {
	ctx, cancel := context.WithTimeout(ctx, warningsTimeout)
	defer cancel()
	topic, cluster, err := c.topic(ctx, p)
	if err != nil {
		return err
	}
	facts, err := recordedFacts(ctx, cluster, c.Topics())
	if err != nil {
		return err
	}
	var chosen []codecs.Incident
	state, err := topic.Change(ctx, &desk.State{}, func(state *desk.State) ([]desk.Record, error) {
		facts.Calendar = calendarOf(state)
		chosen = slices.DeleteFunc(warnings.IncidentsOf(facts, c.Type), func(in codecs.Incident) bool {
			return c.Topic != "" && c.Topic != cmp.Or(in.Source, c.Topics().Events) || state.Acknowledgment(&in) != nil
		})
		if len(chosen) == 0 {
			return nil, nil
		}
		return state.Acknowledge(desk.Acknowledgment{By: c.By, Note: c.Note, At: time.Now()}, chosen, warnings.Incidents(facts)), nil
	})
	if err != nil {
		return err
	}
	if len(chosen) == 0 {
		p.printf("no unacknowledged warning of type %s\n", strings.TrimSuffix(c.Type+" about "+c.Topic, " about "))
	}
	printIncidents(p, facts, chosen, state)
	return nil
}

// checkpointRows returns the checkpoint rows of those partitions of a delivery table that have one.
func checkpointRows(ctx context.Context, cluster *brokers.Cluster, table string) ([]*codecs.Progress, error) {
	if err := cluster.Require(table); err != nil {
		return nil, err
	}
	partitions, err := cluster.Client.Partitions(table)
	if err != nil {
		return nil, fmt.Errorf("listing the partitions of %s: %w", table, err)
	}
	rows, err := audit.Progress(ctx, cluster.Client, table, int32(len(partitions)))
	return slices.DeleteFunc(rows, func(row *codecs.Progress) bool { return row == nil }), err
}

// recordedFacts returns the facts for warnings that the checkpoint rows of both tables hold.
func recordedFacts(ctx context.Context, cluster *brokers.Cluster, topics processors.Topics) (*warnings.Facts, error) {
	rows, err := checkpointRows(ctx, cluster, topics.DeliveryTable)
	if err == nil {
		err = cluster.Require(topics.CountsTable)
	}
	if err != nil {
		return nil, err
	}
	facts := &warnings.Facts{Counts: &codecs.Counts{}, Now: time.Now()}
	for _, row := range rows {
		facts.Counts.Incidents = append(facts.Counts.Incidents, row.Incidents...)
	}
	counted, err := audit.CountsProgress(ctx, cluster.Client, topics.CountsTable)
	if err != nil || counted == nil {
		return facts, err
	}
	if err := verify.AttachPasts(ctx, cluster.Client, topics.CountsTable, counted, facts.Now); err != nil {
		return nil, fmt.Errorf("reading %s: %w", topics.CountsTable, err)
	}
	ledger.Summarize(counted, facts.Counts)
	facts.Removed = views.ProbeRemoved(ctx, &views.Config{Client: cluster.Config, Topics: topics}, facts.Counts.Removed)
	return facts, nil
}

// calendarOf returns the working days, which do not depend on the lifecycle.
func calendarOf(state *desk.State) *codecs.Calendar {
	return warnings.GeneralCalendar(state.InForce(codecs.BuiltinLifecycle(), nil, time.Now()).Limits)
}

// activeWarnings returns the recorded warnings that are not acknowledged.
func activeWarnings(ctx context.Context, cluster *brokers.Cluster, d *config.Deployment) ([]codecs.Warning, error) {
	facts, err := recordedFacts(ctx, cluster, d.Topics())
	if err != nil || len(warnings.Incidents(facts)) == 0 {
		return nil, err
	}
	// Without the optional desk topic, or its ACL, nothing counts as acknowledged.
	if state, err := (&store.Topic{Name: d.Topics().Desk}).Read(ctx, cluster.Client); err == nil {
		facts.Calendar = calendarOf(state)
		facts.Acknowledged = func(in *codecs.Incident) bool { return state.Acknowledgment(in) != nil }
	}
	return warnings.Of(facts), nil
}

func warningLine(w *codecs.Warning) string {
	return "warning " + w.Type + ": " + codecs.Printable(w.Detail)
}

// printIncidents prints one line for each warning about some of the incidents of facts.
func printIncidents(p *process, facts *warnings.Facts, incidents []codecs.Incident, state *desk.State) {
	grouped := map[*desk.Acknowledgment][]codecs.Incident{}
	for _, in := range incidents {
		a := state.Acknowledgment(&in)
		grouped[a] = append(grouped[a], in)
	}
	var lines []string
	for a, group := range grouped {
		status := "active"
		if a != nil {
			status = fmt.Sprintf("acknowledged by %s at %s", codecs.Printable(a.By), a.At.Format(time.RFC3339))
			if a.Note != "" {
				status += fmt.Sprintf(", %q", a.Note)
			}
		}
		for _, warning := range warnings.Recorded(facts, func(in *codecs.Incident) bool { return slices.Contains(group, *in) }) {
			lines = append(lines, fmt.Sprintf("warning %s (%s): %s\n", warning.Type, status, codecs.Printable(warning.Detail)))
		}
	}
	slices.Sort(lines)
	p.printf("%s", strings.Join(lines, ""))
}
