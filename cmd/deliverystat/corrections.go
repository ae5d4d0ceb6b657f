package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/corrections"
	"deliverystat/cmd/internal/exit"
	"deliverystat/cmd/internal/memory"
	"deliverystat/cmd/internal/samples"
	"deliverystat/codecs"
	"deliverystat/desk"
	"deliverystat/processors"
)

// correctionOptions are the flags of import, reconcile, close and remove.
type correctionOptions struct {
	config.Deployment

	By      string        `help:"Author of the events (default: your user name)." placeholder:"NAME"`
	Reason  string        `help:"Why the events are published." placeholder:"TEXT"`
	Timeout time.Duration `help:"Timeout of the command." default:"1h"`

	anyProfile bool // as in corrections.Deployment
}

// Check implements config.Checker.
func (o *correctionOptions) Check(problems *config.Problems) {
	o.Deployment.Check(problems)
	if _, err := author(o.By); err != nil && o.By != "" {
		problems.Add("by", "%v", err)
	}
	_, err := desk.Note(o.Reason)
	problems.AddError("reason", reason(err))
	checkTimeout(o.Timeout, problems)
}

// mark returns the author and reason of the events to publish.
func (o *correctionOptions) mark(kind, defaultReason string) *codecs.Correction {
	by, _ := author(o.By) // a container's user may have no name
	return &codecs.Correction{Kind: kind, By: cmp.Or(by, "unknown"), Reason: cmp.Or(codecs.Printable(o.Reason), defaultReason), AsOf: time.Now()}
}

// withTable calls f with the deployment's table. initial are the settings of a deployment that has never run.
func (o *correctionOptions) withTable(ctx context.Context, p *process, name string, initial *processors.Settings, f func(context.Context, *corrections.Table) error) error {
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	cluster, err := p.connect(ctx, name, &o.Kafka, o.Hasher())
	if err != nil {
		return err
	}
	topics := o.Topics()
	if err := cluster.Require(topics.DeliveryTable, topics.CountsTable); err != nil {
		return fmt.Errorf("%w: check --topic-prefix, or run deliverystat topics create", err)
	}
	deployment := corrections.Deployment{Client: cluster.Client, Config: cluster.Config, Topics: topics, Profiles: o.KnownProfiles(), Sources: o.Names(), Progress: p.progress(), AnyProfile: o.anyProfile}
	defer deployment.Progress.Clear()
	if p.owned {
		deployment.Memory = memory.Enforce()
	}
	table, err := corrections.Open(ctx, deployment, initial)
	if err == nil {
		err = f(ctx, table)
	}
	if _, exceeded := errors.AsType[*memory.ExceededError](err); exceeded {
		rows := "the table, or of the file if that has more; the whole table is held, however small the file is"
		if name == "import" { // it keeps only the table's rows of its own deliveries
			rows = "the file, or import the file in parts"
		}
		return exit.With(exit.Usage, fmt.Errorf("%w: raise it to about 500 MB per million rows of %s", err, rows))
	}
	if err != nil && errors.Is(ctx.Err(), context.Canceled) {
		return errors.New("interrupted; some events may have been published, and it is safe to run the command again")
	}
	return err
}

// fileOptions are the argument and the flags that describe a file of rows.
type fileOptions struct {
	File        string `arg:"" help:"File in a format that demo --events reads, or - for standard input." name:"file"`
	FileProfile string `help:"Profile that maps the file's columns, if it differs from the deployment's --profile." placeholder:"FILE|NAME"`
	Zone        string `help:"Time zone of times without one, such as UTC or Asia/Seoul (default: the profile's zone)." placeholder:"ZONE"`

	Override []string `help:"Guards to switch off, comma-separated, if one rejects a correct file: ids, question-marks, and for reconcile age, zone, mass-change, mass-close, missing-region." placeholder:"GUARD"`
}

func (o *fileOptions) check(problems *config.Problems) {
	_, err := config.ReadProfile(cmp.Or(o.FileProfile, codecs.BuiltinProfileName))
	problems.AddError("file-profile", err)
	problems.AddError("zone", corrections.CheckZone(o.Zone))
	for _, guard := range o.overrides() {
		if !slices.Contains(corrections.Guards(), guard) {
			problems.Add("override", "want one of %v, got %q", corrections.Guards(), guard)
		}
	}
}

func (o *fileOptions) overrides() (all corrections.Overrides) {
	for _, name := range o.Override {
		all = append(all, corrections.Guard(name))
	}
	return all
}

// read returns all rows of the file, and prints the invalid ones. imports is corrections.Format.Import.
func (o *fileOptions) read(ctx context.Context, p *process, profile string, imports bool, s *processors.Settings, d *corrections.Deployment) (*corrections.File, error) {
	columns, err := config.ReadProfile(cmp.Or(o.FileProfile, profile))
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	stdin := p.stdin
	if o.File == "-" {
		stdin = corrections.Interruptible(ctx, stdin)
	}
	from, err := samples.Open(o.File, stdin)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	p.keepHeapCompact()
	defer from.Close() //nolint:errcheck // only read
	file, err := corrections.ReadFile(ctx, from, corrections.Format{Profile: columns, Zone: o.Zone, Import: imports}, s, d.Progress, d.Memory)
	if d.Progress.Clear(); errors.As(err, new(*memory.ExceededError)) {
		return nil, fmt.Errorf("reading %s: %w", o.File, err)
	} else if err != nil {
		return nil, exit.With(exit.Usage, fmt.Errorf("reading %s: %v", o.File, err)) //nolint:errorlint // an unexpected end of the file must not look like an unreachable broker
	}
	if len(file.Rows) == 0 && file.Invalid.Count == 0 && file.Ignored > 0 {
		return nil, exit.With(exit.Usage, fmt.Errorf("the profile ignores all %d rows of %s: check its only and except, or set --file-profile", file.Ignored, o.File))
	}
	if err := o.overrides().Check(file.TwoIDs); err != nil && o.FileProfile == "" { // which says how to read it
		return nil, err
	}
	_, err = fmt.Fprint(p.stderr, &file.Invalid)
	return file, err
}

// progress returns nil unless standard error is a terminal.
func (p *process) progress() *corrections.Progress {
	if !isTerminal(p.stderr) {
		return nil
	}
	return &corrections.Progress{Terminal: p.stderr}
}
