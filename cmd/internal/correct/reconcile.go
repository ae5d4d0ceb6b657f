package correct

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/deployment"
	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/desk"
	"deliverystat/desk/store"
	"deliverystat/health/warnings"
	"deliverystat/internal/humanize"
	"deliverystat/internal/timeparse"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/repair/corrections"
	"deliverystat/operations/repair/reconcile"
)

// ReconcileCommand reads an export instead of the database, so it needs no driver or credentials.
type ReconcileCommand struct {
	Flags
	FileFlags
	config.AllFlag

	AsOf           string        `help:"When the export's query began: an RFC 3339 time, a duration ago, or now. For a file, now is when the file was saved (default: the newest row's time)." placeholder:"TIME"`
	InFlight       time.Duration `help:"How long an event may need to reach Kafka. Differences are reported only after this wait." default:"10s"`
	Partial        bool          `help:"The export has only some deliveries: do not report missing deliveries."`
	Record         string        `help:"Store the result for the API and the board. Give the time until the next run, or once. Exit code 1 then means the warning differs_from_database." placeholder:"INTERVAL"`
	Output         string        `short:"o" help:"text, json, or csv (which lists the differences)." default:"text" oneof:"text,json,csv"`
	Repair         bool          `help:"Correct what lost or wrong events have caused, and keep the live rows from being abandoned. With --record, only if two runs in a row find it."`
	Apply          bool          `help:"Correct every difference: also add old live rows that deliverystat has forgotten, and undo close and remove."`
	CloseMissing   string        `help:"Give this terminal status to live deliveries that the export lacks." placeholder:"STATUS"`
	RemoveMissing  bool          `help:"Remove the live and closed deliveries that the export lacks."`
	AllowMassClose bool          `help:"Same as --override=mass-close."`

	TimeZone   string `help:"As for serve. Closing times on two days differ. The report prints its times in this zone." default:"UTC" placeholder:"ZONE"`
	StuckAfter string `help:"As for serve. Two start times of a status differ if only one makes it stuck." default:"30m" placeholder:"DURATION|STATUS=DURATION,…"`
}

// Check implements config.Checker.
func (c *ReconcileCommand) Check(problems *config.Problems) {
	c.Flags.Check(problems)
	c.CheckFile(&c.Format, problems)
	_, err := reconcile.ParseAsOf(c.AsOf, time.Now(), time.Now())
	problems.AddError("as-of", err)
	if c.InFlight < 0 {
		problems.Add("in-flight", "%v is negative", c.InFlight)
	}
	config.CheckTimeZone(c.TimeZone, problems)
	if c.Record != "" {
		_, err = reconcile.ParseInterval(c.Record)
		problems.AddError("record", err)
	}
	if c.Record != "" && c.Partial {
		problems.Add("record", "needs a complete export: remove --partial")
	}
	flag := "close-missing"
	if c.RemoveMissing {
		flag = "remove-missing"
	}
	if c.RemoveMissing && c.CloseMissing != "" {
		problems.Add(flag, "conflicts with --close-missing: choose one")
	}
	if (c.RemoveMissing || c.CloseMissing != "") && !c.Apply && !c.Repair {
		problems.Add(flag, "has no effect without --apply or --repair")
	}
	if c.Repair && c.Apply {
		problems.Add("repair", "conflicts with --apply: choose one")
	}
	if (c.RemoveMissing || c.CloseMissing != "") && c.Partial {
		problems.Add(flag, "needs a complete export: remove --partial")
	}
}

// Run implements command.Command.
func (c *ReconcileCommand) Run(ctx context.Context, p *command.Process) error {
	o := c.options(p)
	return c.WithTable(ctx, p, "reconcile", nil, func(ctx context.Context, table *corrections.Table) error {
		defer o.Progress.Clear()
		err := c.addTableOptions(ctx, &o, table)
		if err != nil {
			return err
		}
		recorder, err := c.openRecorder(ctx, p, o.Zone)
		if err != nil {
			return err
		}
		report, err := c.compare(ctx, p, table, &o)
		o.Progress.Clear()
		sequel := c.sequel(p, &o, err)
		switch {
		case report == nil && recorder != nil:
			return recorder.RecordRefusal(ctx, err, &o)
		case report == nil:
			return err
		case err != nil:
		case recorder != nil:
			err = recorder.Record(ctx, report, &o)
		default:
			err = report.Err()
		}
		aside := p.NewPrinter(p.Stderr)
		aside.All = c.All
		return cmp.Or(report.Write(p.Out(), aside, c.Output, sequel), err)
	})
}

// sequel returns the commands that the report may advise. stopped is the error of the comparison.
func (c *ReconcileCommand) sequel(p *command.Process, o *reconcile.Options, stopped error) reconcile.Sequel {
	s := reconcile.Sequel{Stopped: stopped, Suspect: o.Previous != nil && o.Previous.Suspect}
	s.Explain = func(id string) string { return p.Parsed.NextCommand("explain", id) }
	info, err := os.Stat(c.File)
	isFile := c.File != "-" && err == nil && info.Mode().IsRegular()
	if isFile && c.Record == "" { // a pipe cannot be read again, and a job repairs by other rules
		args := append([]string{c.File}, command.PinnedTime("as-of", c.AsOf, o.AsOf)...)
		s.Repair = p.Parsed.NextCommand("reconcile", args...) + " --repair"
	}
	return s
}

// options returns those that need no connection. It is called first, because its time dates a pipe.
func (c *ReconcileCommand) options(p *command.Process) reconcile.Options {
	mark := c.Mark(model.CorrectionReconcile, reconcile.DefaultReason)
	o := reconcile.Options{
		Saved: mark.AsOf, InFlight: c.InFlight, Partial: c.Partial, Zone: timeparse.Zone(c.TimeZone),
		Apply: c.Apply, Repair: c.Repair, Records: c.Record != "", RemoveMissing: c.RemoveMissing,
		Overrides: c.Overrides(), By: mark.By, Reason: mark.Reason, Progress: p.Progress(),
	}
	if c.AllowMassClose {
		o.Overrides = append(o.Overrides, corrections.GuardMassClose)
	}
	info, err := os.Stat(c.File)
	if stdin, ok := p.Stdin.(*os.File); ok && c.File == "-" {
		info, err = stdin.Stat()
	}
	if err == nil && info.Mode().IsRegular() && info.ModTime().Before(o.Saved) {
		o.Saved, o.Finished = info.ModTime(), info.ModTime()
	}
	o.AsOf, _ = reconcile.ParseAsOf(c.AsOf, mark.AsOf, o.Saved) // Check has parsed it
	if o.Records {
		o.Interval, _ = reconcile.ParseInterval(c.Record) // likewise
	}
	return o
}

// addTableOptions adds the options that depend on the table's lifecycle.
func (c *ReconcileCommand) addTableOptions(ctx context.Context, o *reconcile.Options, table *corrections.Table) error {
	lifecycle := table.Settings.Lifecycle
	if c.CloseMissing != "" {
		status, err := lifecycle.FindTerminal(c.CloseMissing)
		if err != nil {
			return exit.With(exit.Usage, fmt.Errorf("--close-missing: %w", err))
		}
		o.CloseMissing = &status
	}
	defaults, err := (&config.Serve{StuckAfter: c.StuckAfter}).Stuck(lifecycle)
	if err != nil {
		return exit.With(exit.Usage, fmt.Errorf("--stuck-after: %w", err))
	}
	state, err := (&store.Topic{Name: table.Topics.Desk}).Read(ctx, table.Client)
	switch {
	case kafka.Forbidden(err), errors.As(err, new(*kafka.TopicError)), errors.Is(err, sarama.ErrUnknownTopicOrPartition): // the desk topic is optional
		state = &desk.State{}
	case err != nil:
		return fmt.Errorf("reading the thresholds: %w", err)
	}
	o.Limits = state.InForce(lifecycle, defaults, time.Now()).Limits
	o.Previous = state.Comparison()
	c.addProfiles(o, lifecycle)
	return nil
}

// openRecorder returns nil without --record.
func (c *ReconcileCommand) openRecorder(ctx context.Context, p *command.Process, zone *time.Location) (r *reconcile.Recorder, err error) {
	if c.Record == "" {
		return r, nil
	}
	topic, cluster, err := (&command.DeskFlags{Deployment: c.Deployment}).OpenDesk(ctx, p)
	if err != nil {
		return nil, err
	}
	readFacts := func(ctx context.Context) (reconcile.FactsWith, error) {
		current, err := (&deployment.Reader{Cluster: cluster, Topics: c.Topics(), Zone: zone}).Read(ctx)
		return func(state *desk.State) *warnings.Facts {
			current.SetDesk(state)
			return current.Facts
		}, err
	}
	return &reconcile.Recorder{Topic: topic, ReadFacts: readFacts}, nil
}

// compare reads the export, and calls Run unless the export is invalid.
func (c *ReconcileCommand) compare(
	ctx context.Context, p *command.Process, table *corrections.Table, o *reconcile.Options,
) (*reconcile.Report, error) {
	settings := *table.Settings
	settings.OrderBy = counting.ByEventTime // an export needs no sequence
	export, err := c.ReadFile(ctx, p, &c.Format, false, &settings, &table.Deployment)
	if err != nil {
		return nil, err
	}
	addProfiles(&export.Attributes, &c.Deployment, &c.FileFlags)
	if err := o.CheckFuture(export); err != nil {
		return nil, err
	}
	if export.Invalid.Count > 0 {
		return nil, exit.With(exit.Usage, fmt.Errorf("the export has %s, so nothing was compared or written: "+
			"fix the causes above", humanize.Count(export.Invalid.Count, "invalid row")))
	}
	o.Finished = cmp.Or(o.Finished, time.Now())
	return reconcile.Run(ctx, table, export, *o)
}

// addProfiles sets what o needs from the profiles of the input and the sources. Errors are ignored: without
// a decoder, the report only lacks the cause of some differences.
func (c *ReconcileCommand) addProfiles(o *reconcile.Options, l *model.Lifecycle) {
	names := []string{c.Profile, input.BuiltinProfileName}
	for _, source := range c.SourceList() {
		if source.Profile != "" {
			names = append(names, source.Profile)
		}
	}
	for _, name := range names {
		if profile, err := c.ProfileNamed(name); err == nil {
			if d, err := profile.NewDecoder(input.FormatAuto); err == nil {
				o.Decoders = append(o.Decoders, d)
			}
			if status, err := l.FindTerminal(profile.DeletedOutcome()); err == nil {
				o.Deleted = append(o.Deleted, status)
			}
		}
	}
}
