package rules

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/desk"
	"deliverystat/internal/terminal"
	"deliverystat/model"
	"deliverystat/operations/exit"
)

type getCommand struct {
	command.DeskFlags
	stuckFlag
	config.ZoneFlag
	config.OutputFlag

	Changes bool `help:"Also show recent changes, newest first."`
	JSON    bool `name:"json" help:"Same as --output=json."`
}

// Check implements config.Checker.
func (c *getCommand) Check(problems *config.Problems) {
	c.Deployment.Check(problems)
	c.CheckZone(problems)
}

// Run implements command.Command.
func (c *getCommand) Run(ctx context.Context, p *command.Process) error {
	topic, cluster, err := c.OpenDesk(ctx, p)
	if err != nil {
		return err
	}
	set, err := topic.Read(ctx, cluster.Client)
	if err != nil {
		return err
	}
	now := time.Now()
	_, _, otherStatuses := termsOf(ctx, &c.Deployment, cluster, zone(p.Env))
	tables := map[desk.Rule][]threshold{}
	for _, rule := range desk.Rules() {
		var defaults []threshold
		if otherStatuses == nil {
			if defaults, err = c.defaults(rule, c.Lifecycle(), p.Parsed); err != nil {
				return exit.With(exit.Usage, err)
			}
		}
		tables[rule] = inForce(rule, defaults, set.Thresholds(rule).Valid(now))
	}
	notes := []string{}
	if otherStatuses != nil {
		notes = append(notes, "the defaults are left out, because "+otherStatuses.Error())
	}
	out := p.Out()
	if c.JSON || c.WantsJSON() {
		printRulesJSON(out, set, tables, notes)
		return nil
	}
	labels, _ := c.Display()
	out.Lines("note: ", notes)
	for _, rule := range desk.Rules() {
		out.Gap()
		printThresholds(out, labels, rule, tables[rule])
		if changes := set.Thresholds(rule).Changes; c.Changes && len(changes) > 0 {
			out.Gap()
			out.Line("changes")
			printChanges(out, labels, rule, changes)
		}
	}
	out.Gap()
	printCalendars(out, labels, set.WorkingDays.Calendars, now)
	if changes := set.WorkingDays.Changes; c.Changes && len(changes) > 0 {
		out.Gap()
		out.Line("changes")
		printCalendars(out, labels, changes, now)
	}
	return nil
}

// printRulesJSON prints the record of the stuck thresholds, with a member for each other rule that was ever set.
func printRulesJSON(out *terminal.Printer, set *desk.State, tables map[desk.Rule][]threshold, notes []string) {
	stored := func(rule desk.Rule) any {
		if thresholds := set.Thresholds(rule); thresholds.Version > 0 {
			return thresholds.Stored(rule)
		}
		return nil
	}
	all := []threshold{}
	for _, rule := range desk.Rules() {
		all = append(all, tables[rule]...)
	}
	out.IndentedJSON(struct {
		desk.Limits

		SilentAfter  any              `json:"silent_after,omitempty"`
		AtRiskWithin any              `json:"at_risk_within,omitempty"`
		WorkingDays  desk.WorkingDays `json:"working_days,omitzero"`
		InForce      []threshold      `json:"in_force"`
		Notes        []string         `json:"notes"`
	}{set.Limits, stored(desk.SilentAfter), stored(desk.AtRiskWithin), set.WorkingDays, all, notes}, "  ")
}

func title(rule desk.Rule) string { return strings.ToUpper(strings.ReplaceAll(string(rule), "-", " ")) }

// printThresholds prints the thresholds of a rule that are in force.
func printThresholds(out *terminal.Printer, labels model.DimensionLabels, rule desk.Rule, all []threshold) {
	if len(all) == 0 {
		out.Line("no %s threshold is set", rule)
		return
	}
	isSet := func(t threshold) bool { return t.Origin != originDefault }
	if rule == desk.AtRiskWithin && !slices.ContainsFunc(all, isSet) {
		out.Line("no %s threshold is set: the default of %s applies to each status", rule, desk.DurationText(all[0].After))
		return
	}
	rows := [][]string{{"STATUS", title(rule), "WHERE", "UNTIL", "ORIGIN"}}
	for i := range all {
		rows = append(rows, all[i].row(out, labels))
	}
	out.Table(rows)
	if rule == desk.StuckAfter && slices.ContainsFunc(all, func(t threshold) bool { return !isSet(t) }) {
		out.Line("note: the default applies only if serve has no --stuck-after; otherwise give this command the same settings")
	}
}

func printChanges(out *terminal.Printer, labels model.DimensionLabels, rule desk.Rule, changes []desk.Limit) {
	rows := [][]string{{"STATUS", title(rule), "WHERE", "UNTIL", "SET BY", "SET AT"}}
	for _, l := range changes {
		after, until := desk.DurationText(l.After), "-"
		if l.Removed {
			after = "removed"
		}
		if l.Until != nil {
			until = out.Minute(*l.Until)
		}
		rows = append(rows, []string{l.Status, after, whereText(l.Where, labels), until, l.By, out.Minute(l.At)})
	}
	out.Table(rows)
}

func printCalendars(out *terminal.Printer, labels model.DimensionLabels, calendars []desk.Calendar, now time.Time) {
	if len(calendars) == 0 {
		out.Line("no working days are set: thresholds count every day")
		return
	}
	rows := [][]string{{"WORKING DAYS", "ZONE", "HOLIDAYS", "NEXT HOLIDAY", "WHERE", "SET BY", "SET AT"}}
	for _, c := range calendars {
		days, next := desk.DaysText(c.Days), "-"
		if c.Removed {
			days = "removed"
		}
		if i, _ := slices.BinarySearch(c.Holidays, now.In(out.Zone).Format(time.DateOnly)); i < len(c.Holidays) {
			next = c.Holidays[i]
		}
		rows = append(rows, []string{days, cmp.Or(c.Zone, "-"), strconv.Itoa(len(c.Holidays)), next, whereText(c.Where, labels), c.By, out.Minute(c.At)})
	}
	out.Table(rows)
}

func whereText(where map[string]string, labels model.DimensionLabels) string {
	words := make([]string, 0, len(where))
	for name, value := range where {
		words = append(words, labels.Label(name)+"="+value)
	}
	slices.Sort(words)
	return cmp.Or(strings.Join(words, " "), "-")
}
