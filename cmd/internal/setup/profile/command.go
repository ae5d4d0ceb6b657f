package profile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/internal/humanize"
	"deliverystat/operations/exit"
	"deliverystat/operations/setup/trial"
)

// Command is deliverystat profile.
type Command struct {
	Check   checkCommand   `cmd:"" help:"Validate a profile, and show how the profile reads a file or topic." example:"profile check korean --sample=events.jsonl"`
	Propose proposeCommand `cmd:"" help:"Propose a profile for the events in a file or topic, with questions where the events are ambiguous." example:"profile propose events.jsonl"`
}

type checkCommand struct {
	TopicSample
	config.Sourcing

	Last          int    `help:"Number of records to read from all of --topic; at least one of each partition." default:"10000"`
	File          string `arg:"" help:"A YAML file, or the name of a built-in profile: ${profiles}." placeholder:"FILE|NAME"`
	Profile       string `help:"The deployment's profile, if the checked one is that of a source, which uses the deployment's statuses." placeholder:"FILE|NAME" argsonly:""`
	Sample        string `help:"JSON or CSV file of events to decode; - for standard input." placeholder:"FILE"`
	FailOnUnknown bool   `help:"Also exit with 1 if the sample has unknown statuses."`

	samples.EncodingFlag
	config.OutputFlag

	deployment config.Format
}

// Check implements config.Checker.
func (c *checkCommand) Check(problems *config.Problems) {
	problems.AddError("encoding", c.Encoding.Check())
	c.deployment = config.Format{EventsFormat: input.FormatAuto, Profile: cmp.Or(c.Profile, c.File)}
	if c.Profile != "" {
		c.deployment.Check(problems)
	}
	if c.Profile == c.File {
		(&config.Serve{Format: c.deployment, Sourcing: c.Sourcing}).CheckDirect(problems)
	}
	if c.Sample != "" && len(c.Topic) > 0 {
		problems.AddLine("profile check: specify either --sample or --topic")
		return
	}
	c.check(c.Last, problems)
}

// Run implements command.Command.
func (c *checkCommand) Run(ctx context.Context, p *command.Process) error {
	r := &checkReport{Errors: []string{}, Profile: []string{}, Warnings: []string{}, Notes: []string{}}
	err := c.fill(ctx, p, r)
	r.OK = err == nil
	switch {
	case len(r.Errors)+len(r.Profile) == 0: // the file could not be opened
	case c.WantsJSON():
		p.Out().JSON(r)
	default:
		r.print(p.Out())
	}
	return err
}

// fill checks the profile, and the sample if there is one.
func (c *checkCommand) fill(ctx context.Context, p *command.Process, r *checkReport) error {
	profile, err := c.deployment.ProfileNamed(c.File)
	if errors.Is(err, fs.ErrNotExist) || errors.As(err, new(*fs.PathError)) {
		return exit.With(exit.Usage, err)
	}
	if err != nil {
		r.Errors = strings.Split(err.Error(), "\n")
		return fmt.Errorf("profile %s is invalid: %s", c.File, humanize.Count(len(r.Errors), "error"))
	}
	isSource := c.deployment.Profile != c.File
	check := &sampleCheck{profile: profile, settings: trial.SettingsOf(profile)}
	r.Profile = profile.Describe()
	if isSource {
		check.settings.Lifecycle = c.deployment.Lifecycle()
		r.Profile = profile.DescribeSource(check.settings.Lifecycle)
	}
	r.Warnings = append(r.Warnings, profile.SourceWarnings(check.settings.Lifecycle)...)
	if len(profile.Attributes()) > 0 && len(c.Sources) == 0 && !isSource {
		r.Notes = append(r.Notes, config.AttributesNeedSource)
	}
	switch {
	case len(c.Topic) > 0:
		records, schemas, err := c.read(ctx, p)
		if err != nil {
			return err
		}
		return check.conclude(r, check.readTopics(c.Topic, records, schemas), c.FailOnUnknown)
	case c.Sample != "":
		sample, err := samples.OpenEvents(c.Sample, p.Stdin, func(r *samples.Reader) { r.Encoding, r.KeepLists = c.Encoding, profile.Several() })
		if err != nil {
			return exit.With(exit.Usage, fmt.Errorf("--sample: %w", err))
		}
		defer func() { _ = sample.Close() }() // only read from
		return check.conclude(r, check.readFile(sample), c.FailOnUnknown)
	}
	return nil
}
