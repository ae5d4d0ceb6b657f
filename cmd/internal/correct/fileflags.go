package correct

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/counting"
	"deliverystat/internal/memory"
	"deliverystat/internal/terminal"
	"deliverystat/operations/exit"
	"deliverystat/operations/repair/corrections"
)

// FileFlags are the argument and the flags that describe a file of rows.
type FileFlags struct {
	File        string `arg:"" help:"JSON or CSV file, or - for standard input." name:"file"`
	FileProfile string `help:"Profile of the file's columns (default: --profile)." placeholder:"FILE|NAME"`
	Zone        string `help:"Time zone of the file's times that have no zone, such as Asia/Seoul (default: the profile's zone)." placeholder:"ZONE"`

	samples.EncodingFlag

	Override []string `help:"Guards (checks of the file) to switch off: ids, question-marks, zone; for reconcile also age, backwards, empty, mass-change, mass-close, missing-region." placeholder:"GUARD" repeatable:""`
}

// CheckFile validates the flags. Commands call it from their own Check.
func (o *FileFlags) CheckFile(format *config.Format, problems *config.Problems) {
	_, err := format.ProfileNamed(cmp.Or(o.FileProfile, input.BuiltinProfileName))
	problems.AddError("file-profile", err)
	problems.AddError("zone", corrections.CheckZone(o.Zone))
	problems.AddError("encoding", o.Encoding.Check())
	for _, guard := range o.Overrides() {
		if !slices.Contains(corrections.Guards(), guard) {
			problems.Add("override", "want one of %v, got %q", corrections.Guards(), guard)
		}
	}
}

// Overrides returns the guards that --override switches off.
func (o *FileFlags) Overrides() (all corrections.Overrides) {
	for _, name := range o.Override {
		all = append(all, corrections.Guard(name))
	}
	return all
}

// ReadFile returns all rows of the file, and prints the invalid ones. imports is corrections.Format.Import.
func (o *FileFlags) ReadFile(ctx context.Context, p *command.Process, format *config.Format, imports bool, s *counting.Settings, d *corrections.Deployment) (*corrections.File, error) {
	columns, err := format.ProfileNamed(o.FileProfile)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	stdin := p.Stdin
	if o.File == "-" {
		stdin = terminal.Interruptible(ctx, stdin)
	}
	from, err := samples.Open(o.File, stdin)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	from.Encoding = o.Encoding
	p.KeepHeapCompact()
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
	if err := o.Overrides().Check(file.TwoIDs); err != nil && o.FileProfile == "" { // which says how to read it
		return nil, err
	}
	stderr := p.NewPrinter(p.Stderr)
	stderr.Text(file.Invalid.String())
	return file, stderr.Err()
}

// addProfiles adds the attributes of the profiles of a deployment and of a file. It must precede [corrections.Attributes.Visit].
func addProfiles(a *corrections.Attributes, d *config.Deployment, file *FileFlags) {
	names := []string{d.Profile, file.FileProfile}
	for _, source := range d.SourceList() {
		names = append(names, source.Profile)
	}
	for _, name := range names {
		if profile, err := d.ProfileNamed(name); err == nil { // the checks of the flags report an invalid one
			a.AddProfile(profile)
		}
	}
}
