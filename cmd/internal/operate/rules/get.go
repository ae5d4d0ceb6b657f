package rules

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"deliverystat/cmd/internal/base/command"
	"deliverystat/desk"
)

type getCommand struct {
	command.DeskFlags

	Changes bool `help:"Also show recent changes, newest first."`
	JSON    bool `name:"json" help:"Print the stored records as JSON."`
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
	if c.JSON {
		return printRulesJSON(p, set)
	}
	now, zone := time.Now(), zone(p.Env)
	for _, rule := range desk.Rules() {
		thresholds := set.Thresholds(rule)
		if rule != desk.StuckAfter {
			if thresholds.Version == 0 {
				continue
			}
			p.Printf("\n")
		}
		printThresholds(p, rule, thresholds.Valid(now), zone)
		if c.Changes {
			p.Printf("\nchanges\n")
			printLimits(p, rule, thresholds.Changes, zone)
		}
	}
	if set.WorkingDays.Version > 0 {
		p.Printf("\n")
		printCalendars(p, set.WorkingDays.Calendars, zone, now)
		if c.Changes {
			p.Printf("\nchanges\n")
			printCalendars(p, set.WorkingDays.Changes, zone, now)
		}
	}
	return nil
}

// printRulesJSON prints the record of the stuck thresholds, with a member for each other rule that was ever set.
func printRulesJSON(p *command.Process, set *desk.State) error {
	stored := func(rule desk.Rule) any {
		if thresholds := set.Thresholds(rule); thresholds.Version > 0 {
			return thresholds.Stored(rule)
		}
		return nil
	}
	e := json.NewEncoder(p.Stdout)
	e.SetIndent("", "  ")
	e.SetEscapeHTML(false)
	return e.Encode(struct {
		desk.Limits

		SilentAfter  any              `json:"silent_after,omitempty"`
		AtRiskWithin any              `json:"at_risk_within,omitempty"`
		WorkingDays  desk.WorkingDays `json:"working_days,omitzero"`
	}{set.Limits, stored(desk.SilentAfter), stored(desk.AtRiskWithin), set.WorkingDays})
}

// printThresholds prints the effective thresholds of a rule, or else its default.
func printThresholds(p *command.Process, rule desk.Rule, valid []desk.Limit, zone *time.Location) {
	if len(valid) > 0 {
		printLimits(p, rule, valid, zone)
		return
	}
	p.Printf("%s\n", map[desk.Rule]string{
		desk.StuckAfter:   "no thresholds are set: the defaults of serve --stuck-after apply",
		desk.SilentAfter:  "no silence thresholds are set",
		desk.AtRiskWithin: "no at-risk margins are set: the default of " + desk.DurationText(new(int64(desk.DefaultMargin/time.Second))) + " applies",
	}[rule])
}

func printLimits(p *command.Process, rule desk.Rule, thresholds []desk.Limit, zone *time.Location) {
	rows := [][]string{{"STATUS", strings.ToUpper(strings.ReplaceAll(string(rule), "-", " ")), "WHERE", "UNTIL", "SET BY", "SET AT"}}
	for _, l := range thresholds {
		after, until := desk.DurationText(l.After), "-"
		if l.Removed {
			after = "removed"
		}
		if l.Until != nil {
			until = shortTime(*l.Until, zone)
		}
		rows = append(rows, []string{l.Status, after, whereText(l.Where), until, l.By, shortTime(l.At, zone)})
	}
	p.PrintTable(rows)
}

func printCalendars(p *command.Process, calendars []desk.Calendar, zone *time.Location, now time.Time) {
	if len(calendars) == 0 {
		p.Printf("no working days are set: thresholds count every day\n")
		return
	}
	rows := [][]string{{"WORKING DAYS", "ZONE", "HOLIDAYS", "NEXT HOLIDAY", "WHERE", "SET BY", "SET AT"}}
	for _, c := range calendars {
		days, next := desk.DaysText(c.Days), "-"
		if c.Removed {
			days = "removed"
		}
		if i, _ := slices.BinarySearch(c.Holidays, now.In(zone).Format(time.DateOnly)); i < len(c.Holidays) {
			next = c.Holidays[i]
		}
		rows = append(rows, []string{days, cmp.Or(c.Zone, "-"), strconv.Itoa(len(c.Holidays)), next, whereText(c.Where), c.By, shortTime(c.At, zone)})
	}
	p.PrintTable(rows)
}

func whereText(where map[string]string) string {
	words := make([]string, 0, len(where))
	for name, value := range where {
		words = append(words, name+"="+value)
	}
	slices.Sort(words)
	return cmp.Or(strings.Join(words, " "), "-")
}

func shortTime(t time.Time, zone *time.Location) string {
	return t.In(zone).Format("2006-01-02 15:04 MST")
}
