package operate

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/desk"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

// WarningsCommand shows and acknowledges the incidents that the processors have recorded.
type WarningsCommand struct {
	List        listCommand        `cmd:"" help:"List the warnings, acknowledged or not, and the reasons why notifications are paused or not safe." example:"warnings list --kafka-brokers=localhost:9092"`
	Acknowledge acknowledgeCommand `cmd:"" help:"Remove a recorded warning from responses until its cause recurs." example:"warnings acknowledge events_lost --note=republished --kafka-brokers=localhost:9092"`
}

// warningsTimeout bounds each of these commands.
const warningsTimeout = time.Minute

type listCommand struct {
	command.DeskFlags
	config.ZoneFlag
	config.OutputFlag
	config.AllFlag
}

// Check implements config.Checker.
func (c *listCommand) Check(problems *config.Problems) {
	c.Deployment.Check(problems)
	c.CheckZone(problems)
}

// Run implements command.Command.
func (c *listCommand) Run(ctx context.Context, p *command.Process) error {
	ctx, cancel := context.WithTimeout(ctx, warningsTimeout)
	defer cancel()
	_, cluster, err := c.OpenDesk(ctx, p)
	if err != nil {
		return err
	}
	state, err := deployment.NewReader(cluster, &c.Deployment, c.Zone()).Read(ctx)
	if err != nil {
		return err
	}
	if state.DeskErr != nil { // the list would lack differs_from_database, and look complete
		return state.DeskErr
	}
	incidents := warnings.Incidents(state.Facts)
	l := newList(state, incidents, c.Topics().Events, cluster.Require(c.Topics().Notifications) == nil)
	if c.WantsJSON() {
		p.Out().JSON(l)
	} else {
		l.print(p)
	}
	return nil
}

type acknowledgeCommand struct {
	command.DeskFlags
	config.ZoneFlag
	config.AllFlag

	Type  string `arg:"" help:"differs_from_database, events_refused, events_skipped, events_lost, events_misplaced, profile_changed, event_time_shifted, stream_time_ahead, field_missing, source_silent, source_gap, summaries_incomplete or events_ignored."`
	Topic string `arg:"" optional:"" help:"Only the warnings about this source, or the input (default: all)."`
	Note  string `help:"What was done about the warning." placeholder:"TEXT"`
	By    string `help:"Author of the acknowledgment (default: your user name)." placeholder:"NAME"`
}

// Check implements config.Checker.
func (c *acknowledgeCommand) Check(problems *config.Problems) {
	c.Deployment.Check(problems)
	c.CheckZone(problems)
	if types := warnings.IncidentTypes(); !slices.Contains(types, c.Type) {
		problems.AddLine("cannot acknowledge %q: want one of %s; other warnings end when their cause does", c.Type, strings.Join(types, ", "))
	}
	var err error
	c.By, err = command.Author(c.By)
	problems.AddError("by", err)
	c.Note, err = desk.Note(c.Note)
	problems.AddError("note", command.WithoutField(err))
}

// Run implements command.Command.
func (c *acknowledgeCommand) Run(ctx context.Context, p *command.Process) error {
	ctx, cancel := context.WithTimeout(ctx, warningsTimeout)
	defer cancel()
	topic, cluster, err := c.OpenDesk(ctx, p)
	if err != nil {
		return err
	}
	current, err := deployment.NewReader(cluster, &c.Deployment, c.Zone()).Read(ctx)
	if err != nil {
		return err
	}
	facts := current.Facts
	var chosen []model.Incident
	var interrupted []model.Interruption
	state, err := topic.Change(ctx, &desk.State{}, func(state *desk.State) ([]desk.Record, error) {
		current.SetDesk(state)
		interrupted = warnings.Interrupted(facts)
		chosen = slices.DeleteFunc(warnings.IncidentsOf(facts, c.Type), func(in model.Incident) bool {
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
		p.Out().Line("no unacknowledged warning of type %s", strings.TrimSuffix(c.Type+" about "+c.Topic, " about "))
		// The name of the topic may be mistyped.
		printRecorded(p, recordedOf(facts, warnings.IncidentsOf(facts, c.Type), state))
	}
	printRecorded(p, recordedOf(facts, chosen, state))
	var lines []string
	for _, in := range interrupted {
		if c.Type == warnings.SourceSilent && slices.ContainsFunc(chosen, func(c model.Incident) bool { return c.Source == in.Source }) {
			lines = append(lines, "acknowledged the interruption of topic "+cmp.Or(in.Source, c.Topics().Events))
		}
	}
	if c.Type == warnings.SourceGap {
		for _, in := range chosen { // a repaired gap has no warning to print
			began := time.UnixMilli(in.At).UTC().Format(time.RFC3339)
			lines = append(lines, "acknowledged the gap of topic "+cmp.Or(in.Source, c.Topics().Events)+" that began at "+began)
		}
	}
	effect := warnings.EffectOfAcknowledging(facts, chosen)
	if effect != "" && cluster.Require(c.Topics().Notifications) == nil {
		lines = append(lines, "paging: "+effect)
	}
	p.Out().Lines("", lines)
	return nil
}
