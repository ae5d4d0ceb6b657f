package correct

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"iter"
	"math"
	"os"
	"slices"
	"strings"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/codecs/samples"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/audit"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/operations/inspect/table"
	"deliverystat/operations/repair/corrections"
	"deliverystat/operations/repair/deadletters"
	"deliverystat/processors/republish"
)

// DeadLettersCommand is deliverystat dead-letters.
type DeadLettersCommand struct {
	List   listCommand   `cmd:"" help:"List rejected records with their reasons." example:"dead-letters list --kafka-brokers=localhost:9092 --since=2h"`
	Replay replayCommand `cmd:"" help:"Send rejected records back to their original topic, which may be a source with other consumers. Use replay for records that you have edited. For other records, prefer reread." example:"dead-letters replay --kafka-brokers=localhost:9092 --from=fixed.jsonl --dry-run"`
}

// filterFlags are the flags of list and replay.
type filterFlags struct {
	config.Deployment

	Reason     []string `help:"Only these rejection reasons." placeholder:"REASON" group:"Dead-letter filters"`
	Key        string   `help:"Only records with this key." placeholder:"KEY" group:"Dead-letter filters"`
	DeliveryID string   `help:"Only records with this delivery ID as key or in the value." placeholder:"ID" group:"Dead-letter filters"`
	Since      string   `help:"Only records rejected since this RFC 3339 time, or this long ago." placeholder:"TIME|DURATION" group:"Dead-letter filters"`
	Partition  int32    `help:"Only this input partition; -1 for all." default:"-1" group:"Dead-letter filters"`
	Limit      int      `help:"Maximum number of records, oldest first; 0 for all." default:"0" group:"Dead-letter filters"`

	filter deadletters.Filter // set by Check
}

// Check implements config.Checker.
func (o *filterFlags) Check(problems *config.Problems) {
	o.Deployment.Check(problems)
	o.filter = deadletters.Filter{Key: o.Key, DeliveryID: o.DeliveryID, Partition: o.Partition}
	for _, reason := range o.Reason {
		o.filter.Reasons = append(o.filter.Reasons, model.Reason(reason))
		if !slices.Contains(model.Reasons(), model.Reason(reason)) {
			problems.Add("reason", "%q is not one of %v", reason, model.Reasons())
		}
	}
	o.filter.Decoder, _ = o.Decoder() // Deployment.Check has reported the error
	o.filter.Since = command.ParseTime("since", o.Since, problems)
	if o.Partition < -1 {
		problems.Add("partition", "want 0 or more, or -1, got %d", o.Partition)
	}
	command.CheckNotNegative("limit", o.Limit, problems)
}

// forEach calls visit with each dead letter that the flags select. It stops after visit has returned true
// --limit times.
func (o *filterFlags) forEach(deadLetters iter.Seq2[*deadletters.Letter, error], visit func(*deadletters.Letter) (bool, error)) error {
	visited := 0
	for l, err := range deadLetters {
		if err != nil {
			return err
		}
		if !o.filter.Match(l) {
			continue
		}
		counts, err := visit(l)
		if err != nil {
			return err
		}
		if counts {
			visited++
		}
		if o.Limit > 0 && visited == o.Limit {
			return nil
		}
	}
	return nil
}

type listCommand struct {
	filterFlags
	config.ZoneFlag

	Output string `short:"o" help:"Output format: text (or table), or json (complete records, one per line, as replay --from reads them)." default:"text" oneof:"text,table,json"`
	config.AllFlag
}

// Check implements config.Checker.
func (c *listCommand) Check(problems *config.Problems) {
	c.filterFlags.Check(problems)
	c.CheckZone(problems)
}

// Run implements command.Command.
func (c *listCommand) Run(ctx context.Context, p *command.Process) error {
	topic := c.Topics().DeadLetters
	cluster, err := p.Connect(ctx, "dead-letters", &c.Kafka, c.Hasher(), topic)
	if err != nil {
		return err
	}
	printer := deadletters.NewList(p.Out())
	err = c.forEach(deadletters.Read(ctx, cluster.Client, topic, c.filter.Since), func(l *deadletters.Letter) (bool, error) {
		if c.Output == "json" {
			return true, deadletters.PrintJSON(p.Stdout, l)
		}
		return true, printer.Print(l)
	})
	if err != nil {
		return err
	}
	if c.Output != "json" {
		printer.Close()
	}
	return nil
}

type replayCommand struct {
	filterFlags
	config.SchemaRegistry
	samples.EncodingFlag
	config.OutputFlag
	config.AllFlag

	From       string `help:"Replay the records in this file, an edited output of list --output=json; - for standard input." placeholder:"FILE|-"`
	AcceptLate bool   `help:"Replay late events too, and have the late events counted. A late event can revive a delivery that has ended, so prefer reconcile --repair."`
	DryRun     bool   `help:"Print the records, and send nothing."`
}

// Check implements config.Checker.
func (c *replayCommand) Check(problems *config.Problems) {
	c.filterFlags.Check(problems)
	problems.AddError("encoding", c.Encoding.Check())
}

// Run implements command.Command.
func (c *replayCommand) Run(ctx context.Context, p *command.Process) error {
	deadLetters, err := c.corrected(p.Stdin)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	names := c.Topics()
	serve := config.Serve{Format: c.Format, Sourcing: c.Sourcing}
	decoder, err := serve.Decoder()
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	replay := &deadletters.Replay{
		Topics: append([]string{names.Events}, c.Names()...), AcceptLate: c.AcceptLate, Decoder: decoder, Lifecycle: c.Lifecycle(),
	}
	if replay.Sources, err = serve.SourceDecoders(); err != nil {
		return exit.With(exit.Usage, err)
	}
	cluster, err := p.Connect(ctx, "dead-letters", &c.Kafka, c.Hasher(), append(replay.Topics, names.DeadLetters)...)
	if err != nil {
		return err
	}
	if replay.Client = cluster.Client; c.AcceptLate {
		if err := c.readAsTable(ctx, cluster, replay); err != nil {
			return err
		}
	}
	if deadLetters == nil {
		if !c.AcceptLate {
			rows, _ := deployment.CheckpointRows(ctx, cluster, names.DeliveryTable) // a replay needs no access to the table
			for _, row := range rows {
				replay.Books = append(replay.Books, row.Rejected)
			}
		}
		deadLetters = deadletters.Read(ctx, cluster.Client, names.DeadLetters, c.filter.Since)
	}
	replay.OpenTable = func(ctx context.Context) (*corrections.Table, error) {
		return corrections.Open(ctx, corrections.Deployment{
			Client: cluster.Client, Config: cluster.Config, Topics: names, Profiles: c.KnownProfiles(), Sources: c.Names(),
			StaleAfter: c.StaleAfter, AnyProfile: true,
		}, nil)
	}
	if len(c.SchemaRegistryURL) > 0 {
		replay.OpenSchemas = func() (republish.Schemas, error) { return c.openSchemas(p) }
	}
	if err := c.announce(ctx, deadLetters, replay); err != nil {
		return err
	}
	printer := deadletters.NewList(p.Out())
	if !c.DryRun {
		if err := replay.Connect(ctx, cluster.Config); err != nil {
			return exit.With(exit.Unreachable, err)
		}
	}
	err = c.forEach(deadLetters, func(l *deadletters.Letter) (bool, error) {
		chosen, err := replay.Offer(ctx, l)
		if chosen && c.DryRun && !c.WantsJSON() {
			err = printer.Print(l)
		}
		return chosen, err
	})
	if err = replay.Close(ctx, err); err != nil {
		return fmt.Errorf("stopped after %d dead letters were sent: %w; it is safe to run the command again", replay.Sent, err)
	}
	if c.DryRun && !c.WantsJSON() {
		printer.Close()
	}
	return c.conclude(p, replay)
}

// openSchemas returns the schema registry. Its flags are checked only here, because most replays need no registry, and may
// run with the configuration of serve on a host that lacks its files.
func (c *replayCommand) openSchemas(p *command.Process) (republish.Schemas, error) {
	var problems config.Problems
	c.SchemaRegistry.Check(&problems)
	if err := problems.Err(); err != nil {
		return nil, err
	}
	var sources audit.Source
	err := command.WithSources(&sources, &c.Deployment, &c.SchemaRegistry, p)
	return sources.Schemas, err
}

// announce tells replay of the selected events from the future.
func (c *replayCommand) announce(ctx context.Context, deadLetters iter.Seq2[*deadletters.Letter, error], replay *deadletters.Replay) error {
	if len(c.filter.Reasons) > 0 && !slices.Contains(c.filter.Reasons, model.Future) {
		return nil
	}
	return c.forEach(deadLetters, func(l *deadletters.Letter) (bool, error) {
		replay.Expect(ctx, l)
		return false, nil // a skipped dead letter does not count toward --limit, so any may be offered
	})
}

// readAsTable makes replay decode events like the processors, with the settings stored in the table.
func (c *replayCommand) readAsTable(ctx context.Context, cluster *brokers.Cluster, replay *deadletters.Replay) error {
	rows, err := deployment.CheckpointRows(ctx, cluster, c.Topics().DeliveryTable)
	if err != nil || len(rows) == 0 {
		return err
	}
	all := table.Profiles(c.KnownProfiles())
	settings, err := all.ParseSettings(rows[0].Settings)
	if err == nil {
		replay.Lifecycle = settings.Lifecycle
		replay.Decoder, err = all.NewDecoder(settings)
	}
	return err
}

// corrected reads --from; nil without that flag.
func (c *replayCommand) corrected(in io.Reader) (iter.Seq2[*deadletters.Letter, error], error) {
	if c.From == "" {
		return nil, nil //nolint:nilnil // the topic is read instead
	}
	if c.From != "-" {
		file, err := os.Open(c.From)
		if err != nil {
			return nil, fmt.Errorf("--from: %w", err)
		}
		defer func() { _ = file.Close() }() // only read from
		in = file
	}
	deadLetters, err := c.parse(in)
	if err != nil {
		return nil, fmt.Errorf("--from=%s: %w", c.From, err)
	}
	return func(yield func(*deadletters.Letter, error) bool) {
		for _, l := range deadLetters {
			if !yield(l, nil) {
				return
			}
		}
	}, nil
}

// parse returns the dead letters of a file. The JSON decoder alone would silently replace what is not UTF-8.
func (c *replayCommand) parse(file io.Reader) ([]*deadletters.Letter, error) {
	text, err := samples.ReadText(file, c.Encoding, math.MaxInt)
	if err != nil {
		return nil, err
	}
	return deadletters.Parse(bytes.NewReader(text))
}

func (c *replayCommand) conclude(p *command.Process, replay *deadletters.Replay) error {
	did := "sent"
	if c.DryRun {
		did = "would be sent"
	}
	text := fmt.Sprintf("%d %s", replay.Sent, did)
	if topics := replay.Destinations(); len(topics) > 0 {
		text += " to " + strings.Join(topics, ", ")
	}
	if left := replay.LeftOut(); left != "" {
		text += "; skipped: " + left
	}
	impossible := replay.Incomplete + replay.Elsewhere + replay.Dated
	if c.WantsJSON() {
		p.Out().JSON(map[string]any{"ok": impossible == 0, "dry_run": c.DryRun, "sent": replay.Sent, "skipped": map[string]int{
			"late": replay.Late, "already_replayed": replay.Settled, "truncated": replay.Incomplete,
			"other_topic": replay.Elsewhere, "replacement": replay.Replacements, "record_timestamp": replay.Dated,
			"delivery_closed": replay.Closed,
		}, "unchecked": replay.Unchecked})
	} else {
		p.Out().Line("%s", text)
		if replay.Unchecked > 0 {
			p.Out().Line("note: %d from the future may reopen a closed delivery, because the check is incomplete: %v", replay.Unchecked, replay.WhyUnchecked)
		}
	}
	if impossible > 0 {
		return fmt.Errorf("%d dead letters cannot be replayed", impossible)
	}
	return nil
}
