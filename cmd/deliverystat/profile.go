package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"deliverystat/cmd/internal/config"
	"deliverystat/cmd/internal/exit"
	"deliverystat/cmd/internal/samples"
	"deliverystat/internal/plural"
)

type profileCommand struct {
	Check   profileCheckCommand   `cmd:"" help:"Validate a profile and show how it reads a file or topic." example:"profile check korean --sample=events.jsonl"`
	Propose profileProposeCommand `cmd:"" help:"Propose a profile for the events in a file or topic, with questions where they are ambiguous." example:"profile propose events.jsonl"`
}

type profileCheckCommand struct {
	TopicSample

	File          string `arg:"" help:"A YAML file, or the name of a built-in profile: ${profiles}." placeholder:"FILE|NAME"`
	Sample        string `help:"JSON or CSV file of events to decode; - for stdin." placeholder:"FILE"`
	FailOnUnknown bool   `help:"Also exit with 1 if the sample has unknown statuses."`
}

// Check implements config.Checker.
func (c *profileCheckCommand) Check(problems *config.Problems) {
	if c.Sample != "" && c.Topic != "" {
		problems.AddLine("profile check: specify either --sample or --topic")
		return
	}
	c.check(problems)
}

func (c *profileCheckCommand) run(ctx context.Context, p *process) error {
	profile, err := config.ReadProfile(c.File)
	if err != nil {
		return c.printErrors(p.stdout, err)
	}
	lines := profile.Describe()
	for _, warning := range profile.Warnings() {
		lines = append(lines, "Warning: "+warning+".")
	}
	if _, err := fmt.Fprintln(p.stdout, strings.Join(lines, "\n")); err != nil {
		return fmt.Errorf("printing profile: %w", err)
	}
	check := &sampleCheck{out: bufio.NewWriter(p.stdout), profile: profile}
	switch {
	case c.Topic != "":
		records, schemas, err := c.read(ctx, p, "check")
		if err != nil {
			return err
		}
		return check.report(check.readTopic(c.Topic, records, schemas), c.FailOnUnknown)
	case c.Sample != "":
		sample, err := openSample(c.Sample, p.stdin, func(r *samples.Reader) { r.KeepLists = profile.Several() })
		if err != nil {
			return exit.With(exit.Usage, fmt.Errorf("--sample: %w", err))
		}
		defer func() { _ = sample.Close() }() // only read from
		return check.report(check.readFile(sample), c.FailOnUnknown)
	}
	return nil
}

// printErrors prints the errors of a profile, one per line.
func (c *profileCheckCommand) printErrors(w io.Writer, err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.As(err, new(*fs.PathError)) {
		return exit.With(exit.Usage, err)
	}
	if _, printErr := fmt.Fprintln(w, err); printErr != nil {
		return fmt.Errorf("printing errors: %w", printErr)
	}
	return fmt.Errorf("profile %s is invalid: %s", c.File, plural.Count(strings.Count(err.Error(), "\n")+1, "error"))
}
