package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/user"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"deliverystat/codecs"
	"deliverystat/desk"
	"deliverystat/desk/store"
	"deliverystat/internal/base/exit"
	"deliverystat/internal/commands/brokers"
	"deliverystat/internal/commands/config"
)

// rulesCommand shows or changes the stuck thresholds of all replicas.
type rulesCommand struct {
	Get   rulesGetCommand   `cmd:"" help:"Show the stuck thresholds and who set them." example:"rules get --kafka-brokers=localhost:9092"`
	Set   rulesSetCommand   `cmd:"" help:"Set stuck thresholds. All replicas apply them within a second." example:"rules set stuck-after PICKED_UP=40m --where=region=jeju --until=22:00 --kafka-brokers=localhost:9092"`
	Unset rulesUnsetCommand `cmd:"" help:"Remove a temporary override or, if there is none, the permanent threshold." example:"rules unset stuck-after PICKED_UP --kafka-brokers=localhost:9092"`
}

// stuckAfter is the name of the only rule.
const stuckAfter = "stuck-after"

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
	if o.By, err = author(o.By); err != nil {
		problems.Add("by", "%v", err)
	}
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
	if name != stuckAfter {
		problems.AddLine("unknown rule %q: want %s", name, stuckAfter)
	}
}

type rulesSetCommand struct {
	changeOptions

	Rule   string        `arg:"" help:"Always stuck-after."`
	Limits thresholdArgs `arg:"" help:"STATUS=DURATION pairs, applied atomically. STATUS may be a label or all; DURATION may be never."`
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
	return "A threshold with --where takes precedence over one without."
}

// Check implements config.Checker.
func (c *rulesSetCommand) Check(problems *config.Problems) {
	c.changeOptions.Check(problems)
	checkRule(c.Rule, problems)
	for _, item := range c.Limits.items() {
		if !strings.Contains(item, "=") {
			problems.AddLine("want STATUS=DURATION such as PICKED_UP=40m, or all=40m, got %q", item)
		}
	}
}

func (c *rulesSetCommand) run(ctx context.Context, p *process) error {
	return c.change(ctx, p, func(terms *desk.Terms, where, value string) ([]desk.Limit, error) {
		set := make([]desk.Limit, 0, len(c.Limits))
		for _, item := range c.Limits.items() {
			typed, after, _ := strings.Cut(item, "=")
			for _, status := range terms.Statuses(typed) {
				l, err := terms.Limit(status, where, value, after, c.Until)
				if err != nil {
					return nil, err
				}
				set = append(set, l)
			}
		}
		return set, nil
	})
}

type rulesUnsetCommand struct {
	changeOptions

	Rule     string        `arg:"" help:"Always stuck-after."`
	Statuses thresholdArgs `arg:"" help:"Statuses whose thresholds to remove, or all."`
}

// Check implements config.Checker.
func (c *rulesUnsetCommand) Check(problems *config.Problems) {
	c.changeOptions.Check(problems)
	checkRule(c.Rule, problems)
}

func (c *rulesUnsetCommand) run(ctx context.Context, p *process) error {
	return c.change(ctx, p, func(terms *desk.Terms, where, value string) ([]desk.Limit, error) {
		var removed []desk.Limit
		for _, typed := range c.Statuses.items() {
			more, err := terms.Removals(typed, where, value)
			if err != nil {
				return nil, err
			}
			removed = append(removed, more...)
		}
		return removed, nil
	})
}

// change atomically writes the threshold changes that read parses from the arguments.
func (o *changeOptions) change(ctx context.Context, p *process, read func(terms *desk.Terms, where, value string) ([]desk.Limit, error)) error {
	topic, cluster, err := o.topic(ctx, p)
	if err != nil {
		return err
	}
	defer cluster.Close()
	terms, err := o.terms(o.tableSettings(ctx, cluster), zone(p.env))
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	where, value, _ := strings.Cut(o.Where, "=")
	changes, err := read(terms, where, value)
	if err != nil {
		return exit.With(exit.Usage, reason(err))
	}
	before := int64(0)
	now, err := topic.Change(ctx, &desk.State{}, func(set *desk.State) ([]desk.Record, error) {
		before = set.Limits.Version
		return set.SetLimits(changes, o.By, terms.Now)
	})
	switch {
	case errors.As(err, new(*desk.Refusal)):
		return exit.With(exit.Usage, reason(err))
	case errors.As(err, new(*desk.UnconfirmedError)):
		return exit.With(exit.Unreachable, err)
	case err != nil:
		return err
	case now.Limits.Version == before:
		_, err = fmt.Fprintln(p.stdout, "no such threshold is set; nothing changed")
		return err
	}
	if !changes[0].Removed {
		o.warnOfUnknown(ctx, p, cluster, changes[0].Where)
	}
	return printThresholds(p, &now.Limits, terms.Zone, terms.Now)
}

// warnOfUnknown warns if a threshold applies to a dimension value that the newest history record lacks.
// It is silent if that record is unreadable or has only some of the values.
func (o *rulesOptions) warnOfUnknown(ctx context.Context, p *process, cluster *brokers.Cluster, where map[string]string) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second) // the threshold is already saved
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
			_, _ = fmt.Fprintf(p.stderr, "deliverystat: warning: the threshold is set, but the latest history record has no delivery with %s=%s\n", dimension, value) // only advice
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
		cluster.Close()
		return nil, nil, exit.With(exit.Code(err), fmt.Errorf("%w; create it with: %s", err, p.parsed.CommandLine("topics create")))
	}
	return &store.Topic{Client: cluster.Config, Name: topics.Desk, Writer: topics.DeskWriter()}, cluster, nil
}

// terms returns the context for parsing the arguments, given the settings of the deployment's table. It
// rejects another lifecycle, because replicas ignore the thresholds of unknown statuses.
func (o *rulesOptions) terms(table []codecs.Setting, zone *time.Location) (*desk.Terms, error) {
	terms := &desk.Terms{Lifecycle: o.Lifecycle(), Zone: zone, Now: time.Now()}
	for _, setting := range table {
		switch {
		case setting.Name == "dimensions":
			terms.Dimensions = append([]string{}, strings.FieldsFunc(setting.Value, func(r rune) bool { return r == ',' })...)
		case setting.Name == "lifecycle" && setting.Value != terms.Lifecycle.Version():
			return nil, errors.New("the deployment uses different statuses: pass the same --profile as to serve")
		}
	}
	return terms, nil
}

// tableSettings returns the settings stored in the deployment's table, or nil if they are unavailable.
func (o *rulesOptions) tableSettings(ctx context.Context, cluster *brokers.Cluster) []codecs.Setting {
	row, err := firstCheckpointRow(ctx, cluster, o.Topics().DeliveryTable)
	if err != nil || row == nil {
		return nil // the user may not read the table
	}
	return row.Settings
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

type rulesGetCommand struct {
	rulesOptions

	Changes bool `help:"Also show recent changes, newest first."`
	JSON    bool `name:"json" help:"Print the stored record as JSON."`
}

func (c *rulesGetCommand) run(ctx context.Context, p *process) error {
	topic, cluster, err := c.topic(ctx, p)
	if err != nil {
		return err
	}
	defer cluster.Close()
	set, err := topic.Read(ctx, cluster.Client)
	if err != nil {
		return err
	}
	if c.JSON {
		e := json.NewEncoder(p.stdout)
		e.SetIndent("", "  ")
		e.SetEscapeHTML(false)
		return e.Encode(&set.Limits)
	}
	now, zone := time.Now(), zone(p.env)
	if err := printThresholds(p, &set.Limits, zone, now); err != nil || !c.Changes {
		return err
	}
	_, _ = fmt.Fprintln(p.stdout, "\nchanges") // printTable returns the error
	return printTable(p, set.Limits.Changes, zone)
}

// printThresholds prints the thresholds that are effective at now.
func printThresholds(p *process, set *desk.Limits, zone *time.Location, now time.Time) error {
	valid := set.Valid(now)
	if len(valid) == 0 {
		_, err := fmt.Fprintln(p.stdout, "no thresholds are set: the defaults of serve --stuck-after apply")
		return err
	}
	return printTable(p, valid, zone)
}

func printTable(p *process, thresholds []desk.Limit, zone *time.Location) error {
	w := tabwriter.NewWriter(p.stdout, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(w, "STATUS\tSTUCK AFTER\tWHERE\tUNTIL\tSET BY\tSET AT") // Flush returns the error
	for _, l := range thresholds {
		after, until := desk.DurationText(l.After), "-"
		if l.Removed {
			after = "removed"
		}
		if l.Until != nil {
			until = shortTime(*l.Until, zone)
		}
		var where []string
		for name, value := range l.Where {
			where = append(where, name+"="+value)
		}
		slices.Sort(where)
		_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", l.Status, after, cmp.Or(strings.Join(where, " "), "-"), until, l.By, shortTime(l.At, zone))
	}
	return w.Flush()
}

func shortTime(t time.Time, zone *time.Location) string {
	return t.In(zone).Format("2006-01-02 15:04 MST")
}
