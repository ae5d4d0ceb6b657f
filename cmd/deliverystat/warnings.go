package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
	"deliverystat/desk"
	"deliverystat/desk/store"
	"deliverystat/internal/brokers"
	"deliverystat/internal/config"
	"deliverystat/internal/exit"
	"deliverystat/internal/warnings"
	"deliverystat/processors/audit"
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
	defer cluster.Close()
	incidents, err := recordedIncidents(ctx, cluster, c.Topics().DeliveryTable)
	if err != nil {
		return err
	}
	state, err := topic.Read(ctx, cluster.Client)
	if err != nil {
		return err
	}
	if len(incidents) == 0 {
		_, err = fmt.Fprintln(p.stdout, "no recorded warnings")
		return err
	}
	if err := printIncidents(p.stdout, incidents, state); err != nil {
		return err
	}
	return printRewind(p.stdout, incidents, c.Topics().Events)
}

// printRewind prints the first skipped offset of every partition, since a warning names only a few.
func printRewind(w io.Writer, incidents []codecs.Incident, input string) error {
	var lines []string
	for _, in := range incidents {
		if in.Cause == codecs.CauseOffsetReset {
			lines = append(lines, fmt.Sprintf("%s,%d,%d\n", cmp.Or(in.Source, input), in.Partition, in.From))
		}
	}
	if lines == nil {
		return nil
	}
	slices.Sort(lines)
	_, err := io.WriteString(w, "\nFirst skipped offsets, for kafka-consumer-groups.sh --reset-offsets --from-file:\n"+strings.Join(lines, ""))
	return err
}

type warningsAcknowledgeCommand struct {
	rulesOptions

	Type string `arg:"" help:"events_skipped, events_lost, events_misplaced or stream_time_ahead."`
	Note string `help:"What was done about it." placeholder:"TEXT"`
	By   string `help:"Author of the acknowledgment (default: your user name)." placeholder:"NAME"`
}

// Check implements config.Checker.
func (c *warningsAcknowledgeCommand) Check(problems *config.Problems) {
	c.Deployment.Check(problems)
	if types := warnings.IncidentTypes(); !slices.Contains(types, c.Type) {
		problems.AddLine("cannot acknowledge %q: want one of %s; other warnings end when their cause does", c.Type, strings.Join(types, ", "))
	}
	var err error
	if c.By, err = author(c.By); err != nil {
		problems.Add("by", "%v", err)
	}
	if c.Note, err = desk.Note(c.Note); err != nil {
		problems.Add("note", "%v", reason(err))
	}
}

func (c *warningsAcknowledgeCommand) run(ctx context.Context, p *process) error {
	ctx, cancel := context.WithTimeout(ctx, warningsTimeout)
	defer cancel()
	topic, cluster, err := c.topic(ctx, p)
	if err != nil {
		return err
	}
	defer cluster.Close()
	incidents, err := recordedIncidents(ctx, cluster, c.Topics().DeliveryTable)
	if err != nil {
		return err
	}
	var chosen []codecs.Incident
	state, err := topic.Change(ctx, &desk.State{}, func(state *desk.State) ([]desk.Record, error) {
		chosen = slices.DeleteFunc(slices.Clone(incidents), func(in codecs.Incident) bool {
			return warnings.TypeOf(&in) != c.Type || state.Acknowledgment(&in) != nil
		})
		if len(chosen) == 0 {
			return nil, nil
		}
		return state.Acknowledge(desk.Acknowledgment{By: c.By, Note: c.Note, At: time.Now()}, chosen, incidents), nil
	})
	switch {
	case errors.As(err, new(*desk.UnconfirmedError)):
		return exit.With(exit.Unreachable, err)
	case err != nil:
		return err
	case len(chosen) == 0:
		_, err = fmt.Fprintf(p.stdout, "no unacknowledged warning of type %s\n", c.Type)
		return err
	}
	return printIncidents(p.stdout, chosen, state)
}

// recordedIncidents returns the unrepaired incidents in the progress rows of a table.
func recordedIncidents(ctx context.Context, cluster *brokers.Cluster, table string) ([]codecs.Incident, error) {
	if err := cluster.Require(table); err != nil {
		return nil, err
	}
	partitions, err := cluster.Client.Partitions(table)
	if err != nil {
		return nil, fmt.Errorf("listing the partitions of %s: %w", table, err)
	}
	rows, err := audit.Progress(ctx, cluster.Client, table, int32(len(partitions)))
	if err != nil {
		return nil, err
	}
	var all []codecs.Incident
	for _, row := range rows {
		if row != nil {
			all = append(all, row.Incidents...)
		}
	}
	return slices.DeleteFunc(all, func(in codecs.Incident) bool { return in.Rewound }), nil
}

// activeWarnings returns the recorded warnings that nobody has acknowledged.
func activeWarnings(ctx context.Context, cluster *brokers.Cluster, d *config.Deployment) ([]codecs.Warning, error) {
	incidents, err := recordedIncidents(ctx, cluster, d.Topics().DeliveryTable)
	if err != nil || len(incidents) == 0 {
		return nil, err
	}
	facts := &warnings.Facts{Counts: &codecs.Counts{Incidents: incidents}, Now: time.Now()}
	// Without the optional desk topic, or its ACL, nothing counts as acknowledged.
	if state, err := (&store.Topic{Name: d.Topics().Desk}).Read(ctx, cluster.Client); err == nil {
		facts.Acknowledged = func(in *codecs.Incident) bool { return state.Acknowledgment(in) != nil }
	}
	return warnings.Of(facts), nil
}

func warningLine(w *codecs.Warning) string {
	return "warning " + w.Type + ": " + codecs.Printable(w.Detail)
}

// printIncidents prints one line for each warning.
func printIncidents(w io.Writer, incidents []codecs.Incident, state *desk.State) error {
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
		for _, warning := range warnings.OfIncidents(group) {
			lines = append(lines, fmt.Sprintf("warning %s (%s): %s\n", warning.Type, status, codecs.Printable(warning.Detail)))
		}
	}
	slices.Sort(lines)
	_, err := io.WriteString(w, strings.Join(lines, ""))
	return err
}
