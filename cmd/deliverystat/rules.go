package main

import (
	"context"
	"errors"
	"fmt"
	"os/user"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/brokers"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/exit"
	"deliverystat/codecs"
	"deliverystat/desk"
	"deliverystat/desk/store"
)

// rulesCommand shows or changes the thresholds and working days of all replicas.
type rulesCommand struct {
	Get   rulesGetCommand   `cmd:"" help:"Show the thresholds and working days, and who set them." example:"rules get --kafka-brokers=localhost:9092"`
	Set   rulesSetCommand   `cmd:"" help:"Set thresholds or working days. All replicas apply them within a second." example:"rules set stuck-after PICKED_UP=40m --where=region=jeju --until=22:00 --kafka-brokers=localhost:9092"`
	Unset rulesUnsetCommand `cmd:"" help:"Remove working days, a temporary override or, if there is none, the permanent threshold." example:"rules unset stuck-after PICKED_UP --kafka-brokers=localhost:9092"`
}

// rulesOptions are the flags of the commands that use the desk topic.
type rulesOptions struct{ config.Deployment }

// changeOptions are the flags of set and unset.
type changeOptions struct {
	rulesOptions

	Where string `help:"Only for deliveries with this value of a counted dimension." placeholder:"region=VALUE"`
	By    string `help:"Author of the change (default: your user name)." placeholder:"NAME"`
}

// Check implements config.Checker.
func (o *changeOptions) Check(problems *config.Problems) {
	o.Deployment.Check(problems)
	if name, _, ok := strings.Cut(o.Where, "="); o.Where != "" && (!ok || strings.TrimSpace(name) == "") {
		problems.Add("where", "want DIMENSION=VALUE such as region=jeju, got %q", o.Where)
	}
	var err error
	o.By, err = author(o.By)
	problems.AddError("by", err)
}

// author returns the name that --by gives, or else that of the user.
func author(by string) (string, error) {
	if by == "" {
		if u, err := user.Current(); err == nil && u.Username != "" {
			return desk.Name("by", u.Username)
		}
		return "", errors.New("required, because the current user name is unknown")
	}
	name, err := desk.Name("by", by)
	return name, reason(err)
}

func checkRule(name string, problems *config.Problems) {
	if name != desk.WorkingDaysRule && !slices.Contains(desk.Rules(), desk.Rule(name)) {
		problems.AddLine("unknown rule %q: want stuck-after, silent-after, at-risk-within or working-days", name)
	}
}

type rulesSetCommand struct {
	changeOptions
	calendarOptions

	Rule   string        `arg:"" help:"One of stuck-after, silent-after, at-risk-within and working-days."`
	Limits thresholdArgs `arg:"" help:"STATUS=DURATION pairs, applied atomically. STATUS may be a label or all; DURATION may be never. For working-days: weekdays such as Mon-Fri, or all."`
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
func (*rulesSetCommand) Help() string {
	return "A delivery is stuck after the stuck-after time in a status, or the silent-after time without an event. Both count only " +
		"working-days, if those are set. It is at risk from the at-risk-within time before its promised time. " +
		"A rule with --where takes precedence over one without."
}

// Check implements config.Checker.
func (c *rulesSetCommand) Check(problems *config.Problems) {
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

func (c *rulesSetCommand) run(ctx context.Context, p *process) error {
	return c.change(ctx, p, c.Rule, func(terms *desk.Terms, where, value string) (ruleChange, error) {
		if c.Rule == desk.WorkingDaysRule {
			calendar, err := terms.Calendar(where, value, strings.Join(c.Limits, " "), c.Zone, c.holidays)
			return c.calendarChange(calendar, terms), err
		}
		var set []desk.Limit
		for _, item := range c.Limits.items() {
			typed, after, _ := strings.Cut(item, "=")
			for _, status := range terms.Statuses(typed) {
				l, err := terms.Limit(status, where, value, after, c.Until)
				if err != nil {
					return ruleChange{}, err
				}
				set = append(set, l)
			}
		}
		return ruleChange{where: set[0].Where, decide: c.decideThresholds(c.Rule, set, terms)}, nil
	})
}

type rulesUnsetCommand struct {
	changeOptions

	Rule     string        `arg:"" help:"One of stuck-after, silent-after, at-risk-within and working-days."`
	Statuses thresholdArgs `arg:"" optional:"" help:"Statuses whose thresholds to remove, or all. Not for working-days."`
}

// Check implements config.Checker.
func (c *rulesUnsetCommand) Check(problems *config.Problems) {
	c.changeOptions.Check(problems)
	checkRule(c.Rule, problems)
	switch calendar := c.Rule == desk.WorkingDaysRule; {
	case calendar && len(c.Statuses) > 0:
		problems.AddLine("unset removes a whole calendar, so it takes no days: to change them, use rules set working-days")
	case !calendar && len(c.Statuses) == 0:
		problems.AddLine("want the statuses whose thresholds to remove, such as PICKED_UP, or all")
	}
}

func (c *rulesUnsetCommand) run(ctx context.Context, p *process) error {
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
func (o *changeOptions) change(ctx context.Context, p *process, rule string, read func(terms *desk.Terms, where, value string) (ruleChange, error)) error {
	topic, cluster, err := o.topic(ctx, p)
	if err != nil {
		return err
	}
	terms, err := o.terms(ctx, cluster, zone(p.env))
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	where, value, _ := strings.Cut(o.Where, "=")
	change, err := read(terms, where, value)
	if err != nil {
		return exit.With(exit.Usage, reason(err))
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
		return exit.With(exit.Usage, reason(err))
	case err != nil:
		return err
	case now.Version() == before:
		p.printf("no such %s is set; nothing changed\n", subject)
		return nil
	}
	o.warnOfUnknown(ctx, p, cluster, subject, change.where)
	if rule == desk.WorkingDaysRule {
		printCalendars(p, now.WorkingDays.Calendars, terms.Zone, terms.Now)
	} else {
		printThresholds(p, desk.Rule(rule), now.Thresholds(desk.Rule(rule)).Valid(terms.Now), terms.Zone)
	}
	return nil
}

// warnOfUnknown warns if a rule applies to a dimension value that the newest history record lacks.
// It is silent if that record is unreadable or has only some of the values.
func (o *rulesOptions) warnOfUnknown(ctx context.Context, p *process, cluster *brokers.Cluster, subject string, where map[string]string) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second) // the rule is already saved
	defer cancel()
	for dimension, value := range where {
		found, err := brokers.Last(ctx, cluster.Client, o.Topics().History, 1)
		records := slices.Concat(found...)
		if err != nil || len(records) == 0 {
			return
		}
		past, err := codecs.ReadPastCounts(records[0].Value)
		same := func(s codecs.ScopeCounts) bool { return strings.EqualFold(s.Scope, dimension+"="+value) }
		if err == nil && past.Has(dimension) && !slices.ContainsFunc(past.Scopes, same) {
			_, _ = fmt.Fprintf(p.stderr, "deliverystat: warning: the %s is set, but the latest history record has no delivery with %s=%s\n", subject, dimension, value) // only advice
		}
	}
}

// reason omits the name of the JSON field, which a command line does not have.
func reason(err error) error {
	if rejection, ok := errors.AsType[*desk.Refusal](err); ok {
		return errors.New(rejection.Reason)
	}
	return err
}

// topic connects to Kafka and finds the topic of the desk.
func (o *rulesOptions) topic(ctx context.Context, p *process) (*store.Topic, *brokers.Cluster, error) {
	cluster, err := p.connect(ctx, "rules", &o.Kafka, o.Hasher())
	if err != nil {
		return nil, nil, err
	}
	topics := o.Topics()
	if err := cluster.Require(topics.Desk); err != nil {
		return nil, nil, exit.With(exit.Code(err), fmt.Errorf("%w; create it with: %s", err, p.parsed.CommandLine("topics create")))
	}
	return &store.Topic{Client: cluster.Config, Name: topics.Desk, Writer: topics.DeskWriter()}, cluster, nil
}

// terms returns the context for parsing the arguments, given the settings of the deployment's table. It
// rejects another lifecycle, because replicas ignore the thresholds of unknown statuses.
func (o *rulesOptions) terms(ctx context.Context, cluster *brokers.Cluster, zone *time.Location) (*desk.Terms, error) {
	terms := &desk.Terms{Lifecycle: o.Lifecycle(), Zone: zone, Now: time.Now()}
	rows, err := checkpointRows(ctx, cluster, o.Topics().DeliveryTable)
	if err != nil || len(rows) == 0 {
		return terms, nil //nolint:nilerr // the user may not read the table
	}
	for _, setting := range rows[0].Settings {
		switch {
		case setting.Name == "dimensions":
			terms.Dimensions = append([]string{}, strings.FieldsFunc(setting.Value, func(r rune) bool { return r == ',' })...)
		case setting.Name == "lifecycle" && setting.Value != terms.Lifecycle.Version():
			return nil, errors.New("the deployment uses different statuses: pass the same --profile as to serve")
		}
	}
	return terms, nil
}

// zone returns the user's time zone. It resolves TZ with the embedded time zone database, because the
// image has none.
func zone(env []string) *time.Location {
	for _, entry := range env {
		if name, ok := strings.CutPrefix(entry, "TZ="); ok {
			if named := codecs.Zone(strings.TrimPrefix(name, ":")); named != nil {
				return named
			}
		}
	}
	return time.Local
}
