package rules

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/codecs/stored"
	"deliverystat/desk"
	"deliverystat/internal/terminal"
	"deliverystat/internal/timeparse"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/brokers"
)

// Command shows or changes the thresholds and working days of all replicas.
type Command struct {
	Get   getCommand   `cmd:"" help:"Show each threshold in force with its origin, and the working days." example:"rules get --kafka-brokers=localhost:9092"`
	Set   setCommand   `cmd:"" help:"Set thresholds or working days. All replicas apply the change within a second." example:"rules set stuck-after PICKED_UP=40m --where=region=jeju --until=22:00 --kafka-brokers=localhost:9092"`
	Unset unsetCommand `cmd:"" help:"Remove a threshold or the working days. If a threshold has a temporary override, only the override is removed." example:"rules unset stuck-after PICKED_UP --kafka-brokers=localhost:9092"`
}

// changeOptions are the flags of set and unset.
type changeOptions struct {
	command.DeskFlags
	stuckFlag
	config.ZoneFlag

	Where string `help:"Only for deliveries with this value of a counted dimension, given by its name or label." placeholder:"region=VALUE"`
	By    string `help:"Author of the change (default: your user name)." placeholder:"NAME"`
}

// Check implements config.Checker.
func (o *changeOptions) Check(problems *config.Problems) {
	o.Deployment.Check(problems)
	o.CheckZone(problems)
	labels, _ := o.Display()
	o.Where = command.ResolveWhere(o.Where, labels, problems)
	var err error
	o.By, err = command.Author(o.By)
	problems.AddError("by", err)
}

func checkRule(name string, problems *config.Problems) {
	if name != desk.WorkingDaysRule && !slices.Contains(desk.Rules(), desk.Rule(name)) {
		problems.AddLine("unknown rule %q: want stuck-after, silent-after, at-risk-within or working-days", name)
	}
}

type setCommand struct {
	changeOptions
	calendarOptions

	Rule   string        `arg:"" help:"One of stuck-after, silent-after, at-risk-within and working-days."`
	Limits thresholdArgs `arg:"" name:"thresholds" help:"STATUS=DURATION pairs, applied atomically. STATUS may be a label or all; DURATION may be never. For working-days: weekdays such as Mon-Fri, or all."`
	Until  string        `help:"End of a temporary override: 22:00 (local time), '2026-12-31 09:00', 2h or RFC 3339." placeholder:"TIME"`
}

// thresholdArgs are STATUS=DURATION arguments. They are not a []string, of which kong would keep only
// the last argument.
type thresholdArgs []string

// items splits the arguments at commas, as --stuck-after does, except at the decimal comma of "1,5 h".
func (l thresholdArgs) items() []string {
	var all []string
	for _, word := range l {
		for i, part := range strings.Split(word, ",") {
			if i > 0 && strings.Contains(word, "=") && !strings.Contains(part, "=") {
				all[len(all)-1] += "," + part
			} else {
				all = append(all, part)
			}
		}
	}
	return all
}

// Help returns the long description of the command.
func (*setCommand) Help() string {
	return "A delivery is stuck after the stuck-after time in one status, or after the silent-after time without an event. " +
		"If working-days are set, only working days count toward both times. " +
		"A delivery is at risk when its promised time is nearer than at-risk-within. " +
		"A rule with --where takes precedence over a rule without --where."
}

// Check implements config.Checker.
func (c *setCommand) Check(problems *config.Problems) {
	c.changeOptions.Check(problems)
	checkRule(c.Rule, problems)
	c.calendarOptions.check(c.Rule, problems)
	if c.Rule == desk.WorkingDaysRule {
		if c.Until != "" {
			problems.Add("until", "working days have no end: add the days off to --holidays")
		}
		return
	}
	for _, item := range c.Limits.items() {
		if !strings.Contains(item, "=") {
			problems.AddLine("want STATUS=DURATION such as PICKED_UP=40m, or all=40m, got %q", item)
		}
	}
}

// Run implements command.Command.
func (c *setCommand) Run(ctx context.Context, p *command.Process) error {
	return c.change(ctx, p, c.Rule, func(terms *desk.Terms, where, value string) (ruleChange, error) {
		if c.Rule == desk.WorkingDaysRule {
			calendar, err := terms.Calendar(where, value, strings.Join(c.Limits, " "), c.Zone, c.holidays)
			return c.calendarChange(calendar, terms), err
		}
		var set []desk.Limit
		for _, item := range c.Limits.items() {
			typed, after, _ := strings.Cut(item, "=")
			limits, err := terms.Limits(desk.Rule(c.Rule), typed, where, value, after, c.Until)
			if err != nil {
				return ruleChange{}, err
			}
			set = append(set, limits...)
		}
		return ruleChange{where: set[0].Where, decide: c.decideThresholds(c.Rule, set, terms)}, nil
	})
}

type unsetCommand struct {
	changeOptions

	Rule     string        `arg:"" help:"One of stuck-after, silent-after, at-risk-within and working-days."`
	Statuses thresholdArgs `arg:"" optional:"" help:"Statuses whose thresholds to remove, or all. Not for working-days."`
}

// Check implements config.Checker.
func (c *unsetCommand) Check(problems *config.Problems) {
	c.changeOptions.Check(problems)
	checkRule(c.Rule, problems)
	switch calendar := c.Rule == desk.WorkingDaysRule; {
	case calendar && len(c.Statuses) > 0:
		problems.AddLine("unset removes a whole calendar, so it takes no days: to change them, use rules set working-days")
	case !calendar && len(c.Statuses) == 0:
		problems.AddLine("want the statuses whose thresholds to remove, such as PICKED_UP, or all")
	}
}

// Run implements command.Command.
func (c *unsetCommand) Run(ctx context.Context, p *command.Process) error {
	return c.change(ctx, p, c.Rule, func(terms *desk.Terms, where, value string) (ruleChange, error) {
		if c.Rule == desk.WorkingDaysRule {
			removal, err := terms.CalendarRemoval(where, value)
			return c.calendarChange(removal, terms), err
		}
		var removed []desk.Limit
		for _, typed := range c.Statuses.items() {
			more, err := terms.Removals(typed, where, value)
			if err != nil {
				return ruleChange{}, err
			}
			removed = append(removed, more...)
		}
		return ruleChange{decide: c.decideThresholds(c.Rule, removed, terms)}, nil
	})
}

// ruleChange is a parsed change of one rule.
type ruleChange struct {
	decide desk.Decide
	where  map[string]string // the dimension value for which it sets something
}

func (o *changeOptions) decideThresholds(rule string, changes []desk.Limit, terms *desk.Terms) desk.Decide {
	return func(s *desk.State) ([]desk.Record, error) {
		return s.SetThresholds(desk.Rule(rule), changes, o.By, terms.Now)
	}
}

// change atomically writes the change that read parses from the arguments, and prints the rule.
func (o *changeOptions) change(ctx context.Context, p *command.Process, rule string, read func(terms *desk.Terms, where, value string) (ruleChange, error)) error {
	topic, cluster, err := o.OpenDesk(ctx, p)
	if err != nil {
		return err
	}
	terms, abandonAfter, err := termsOf(ctx, &o.Deployment, cluster, zone(p.Env))
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	defaults, err := o.defaults(desk.Rule(rule), terms.Lifecycle, p.Parsed)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	where, value, _ := strings.Cut(o.Where, "=")
	change, err := read(terms, where, value)
	if err != nil {
		return exit.With(exit.Usage, command.WithoutField(err))
	}
	before := int64(0)
	now, err := topic.Change(ctx, &desk.State{}, func(set *desk.State) ([]desk.Record, error) {
		before = set.Version()
		return change.decide(set)
	})
	subject := "threshold"
	if rule == desk.WorkingDaysRule {
		subject = "calendar"
	}
	switch rejection, rejected := errors.AsType[*desk.Refusal](err); {
	case rejected && rejection.Field == "zone":
		return exit.With(exit.Usage, fmt.Errorf("--%w", rejection))
	case rejected:
		return exit.With(exit.Usage, command.WithoutField(err))
	case err != nil:
		return err
	case now.Version() == before:
		p.Printf("no such %s is set; nothing changed\n", subject)
		return nil
	}
	o.warnOfUnknown(ctx, p, cluster, subject, change.where)
	stuck, _ := (&config.Serve{StuckAfter: o.StuckAfter}).Stuck(terms.Lifecycle) // an invalid flag is an error only where it is printed
	if finding := config.Unreachable(now.InForce(terms.Lifecycle, stuck, terms.Now).Limits, terms.Lifecycle, abandonAfter); finding != "" {
		terminal.NewPrinter(p.Stderr).Line("deliverystat: warning: %s", finding)
	}
	labels, _ := o.Display()
	if rule == desk.WorkingDaysRule {
		printCalendars(p.Out(), labels, now.WorkingDays.Calendars, terms.Now)
	} else {
		printThresholds(p.Out(), labels, desk.Rule(rule), inForce(desk.Rule(rule), defaults, now.Thresholds(desk.Rule(rule)).Valid(terms.Now)))
	}
	return nil
}

// warnOfUnknown warns if a rule applies to a dimension value that the newest history record lacks.
// It is silent if that record is unreadable or has only some of the values.
func (o *changeOptions) warnOfUnknown(ctx context.Context, p *command.Process, cluster *brokers.Cluster, subject string, where map[string]string) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second) // the rule is already saved
	defer cancel()
	for dimension, value := range where {
		found, err := kafka.LastOfTopics(ctx, cluster.Client, 1, o.Topics().History)
		records := slices.Concat(found...)
		if err != nil || len(records) == 0 {
			return
		}
		past, err := stored.ReadPastCounts(records[0].Value)
		same := func(s model.ScopeCounts) bool { return strings.EqualFold(s.Scope, dimension+"="+value) }
		if err == nil && past.Has(dimension) && !slices.ContainsFunc(past.Scopes, same) {
			terminal.NewPrinter(p.Stderr).Line("deliverystat: warning: the %s is set, but the latest history record has no delivery with %s=%s", subject, dimension, value)
		}
	}
}

// termsOf returns the context for parsing the arguments, given the settings of the deployment's table, and the table's
// --abandon-after, or 0 if that is unknown. It rejects another lifecycle, because replicas ignore the thresholds of unknown statuses.
func termsOf(ctx context.Context, o *config.Deployment, cluster *brokers.Cluster, zone *time.Location) (terms *desk.Terms, abandonAfter time.Duration, err error) {
	terms = &desk.Terms{Lifecycle: o.Lifecycle(), Zone: zone, Now: time.Now()}
	rows, err := deployment.CheckpointRows(ctx, cluster, o.Topics().DeliveryTable)
	if err != nil || len(rows) == 0 {
		return terms, 0, nil //nolint:nilerr // the user may not read the table
	}
	for _, setting := range rows[0].Settings {
		switch {
		case setting.Name == "dimensions":
			terms.Dimensions = append([]string{}, strings.FieldsFunc(setting.Value, func(r rune) bool { return r == ',' })...)
		case setting.Name == "abandon-after":
			abandonAfter, _ = time.ParseDuration(setting.Value) // the processors have written it
		case setting.Name == "lifecycle" && setting.Value != terms.Lifecycle.Version():
			return nil, 0, errors.New("the deployment uses different statuses: pass the same --profile as to serve")
		}
	}
	return terms, abandonAfter, nil
}

// zone returns the time zone of the times that the user types. It resolves TZ with the embedded time zone database, because the
// image has none.
func zone(env []string) *time.Location {
	for _, entry := range env {
		if name, ok := strings.CutPrefix(entry, "TZ="); ok {
			if named := timeparse.Zone(strings.TrimPrefix(name, ":")); named != nil {
				return named
			}
		}
	}
	return time.Local
}
