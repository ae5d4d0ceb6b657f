package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strconv"
	"strings"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/base/exit"
	"deliverystat/internal/commands/config"
	"deliverystat/internal/domain/samples"
	"deliverystat/processors"
)

// profileCommand is about profiles.
type profileCommand struct {
	Check   profileCheckCommand   `cmd:"" help:"Validate a profile and show how it reads a sample." example:"profile check korean --sample=events.jsonl"`
	Propose profileProposeCommand `cmd:"" help:"Propose a profile for the events in a file or topic, with questions where they are ambiguous." example:"profile propose events.jsonl"`
}

// profileCheckCommand checks a profile.
type profileCheckCommand struct {
	File          string `arg:"" help:"A YAML file, or the name of a built-in profile: ${profiles}." placeholder:"FILE|NAME"`
	Sample        string `help:"JSON or CSV file of events to decode; - for stdin." placeholder:"FILE"`
	FailOnUnknown bool   `help:"Also exit with 1 if the sample has unknown statuses."`
}

func (c *profileCheckCommand) run(_ context.Context, p *process) error {
	profile, err := config.ReadProfile(c.File)
	if err != nil {
		return c.faults(p.stdout, err)
	}
	lines := profile.Describe()
	for _, warning := range profile.Warnings() {
		lines = append(lines, "Warning: "+warning+".")
	}
	if _, err := fmt.Fprintln(p.stdout, strings.Join(lines, "\n")); err != nil {
		return fmt.Errorf("printing profile: %w", err)
	}
	if c.Sample == "" {
		return nil
	}
	sample, err := openSample(c.Sample, p.stdin)
	if err != nil {
		return exit.With(exit.Usage, fmt.Errorf("--sample: %w", err))
	}
	defer func() { _ = sample.Close() }() // only read from
	return c.showSample(p.stdout, sample, profile)
}

// faults prints what is wrong, a line each.
func (c *profileCheckCommand) faults(w io.Writer, err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.As(err, new(*fs.PathError)) {
		return exit.With(exit.Usage, err)
	}
	if _, printing := fmt.Fprintln(w, err); printing != nil {
		return fmt.Errorf("printing errors: %w", printing)
	}
	return fmt.Errorf("profile %s is invalid: %d errors", c.File, strings.Count(err.Error(), "\n")+1)
}

// hopeless is how many records of a sample may be rejected before any is accepted.
const hopeless = 100_000

// shown is how many events of a sample are shown each by itself.
const shown = 20

// showSample prints what the first events of a sample are read as, each as a record whose
// key is the delivery ID that it names, and sums up all. It returns an error if any is
// refused.
func (c *profileCheckCommand) showSample(w io.Writer, sample *samples.Reader, profile *codecs.Profile) error {
	decoder, err := profile.NewDecoder(codecs.FormatAuto)
	if err != nil {
		return err
	}
	sample.Split = decoder.Split
	out := bufio.NewWriter(w)
	feed := samples.NewFeed(decoder)
	summary, settings := &feed.Summary, processors.DefaultSettings()
	events, ignored := 0, 0
	var reading error
	for {
		if events+ignored == 0 && summary.Refused() == hopeless {
			reading = fmt.Errorf("stopped, because the first %d records were all rejected", hopeless)
			break
		}
		var record samples.Record
		if reading = sample.Read(&record); reading != nil {
			break
		}
		if record.TooLong {
			summary.Refuse("too_long", record.Place, fmt.Sprintf("the record exceeds %d bytes", samples.MaxRecord))
			continue
		}
		decoded := feed.Decode(&record)
		if verdict := settings.ValidateEvent(&decoded, record.AsWritten().Timestamp, false); verdict.Reason != "" {
			decoded = codecs.Decoded{Outcome: codecs.IsRefused, Reason: verdict.Reason, Detail: verdict.Detail}
		}
		switch decoded.Outcome {
		case codecs.IsRefused:
			if why := record.Why(); why != "" {
				decoded.Detail += ": " + why
			}
			summary.Refuse(decoded.Reason, record.Place, decoded.Detail)
			continue
		case codecs.IsIgnored:
			ignored++
		case codecs.IsEvent:
			events++
		}
		if events+ignored <= shown {
			_, _ = fmt.Fprintf(out, "%s: %s\n", record.Place, sampled(&decoded, profile.Lifecycle())) // Flush says what fails
		}
	}
	if errors.Is(reading, io.EOF) {
		reading = nil
	}
	total := events + ignored + summary.Refused()
	_, _ = fmt.Fprintf(out, "%d records: %d events, %d ignored, %d rejected\n", total, events, ignored, summary.Refused()) // as above
	_, _ = summary.WriteTo(out)                                                                                            // as above
	for _, note := range append(sample.Notes(), feed.Notes()...) {
		_, _ = fmt.Fprintf(out, "Note: %s.\n", note) // as above
	}
	if err := out.Flush(); err != nil {
		return fmt.Errorf("printing sample: %w", err)
	}
	switch {
	case reading != nil:
		return fmt.Errorf("--sample: %w", reading)
	case total == 0:
		return errors.New("the sample has no records")
	case summary.Refused() > 0:
		return fmt.Errorf("%d of %d records were rejected", summary.Refused(), total)
	case events == 0:
		return fmt.Errorf("all %d records were ignored: check only and except in the profile", total)
	case c.FailOnUnknown && summary.UnknownStatuses() > 0:
		return fmt.Errorf("%d statuses are not in the profile", summary.UnknownStatuses())
	}
	return nil
}

// sampled says in one line what a record was read as.
func sampled(out *codecs.Decoded, l *codecs.Lifecycle) string {
	switch out.Outcome {
	case codecs.IsIgnored:
		return "ignored"
	case codecs.IsRefused, codecs.IsEvent:
	}
	e := &out.Event
	text := fmt.Sprintf("%s %s at %s", e.DeliveryID, l.Name(e.Status), time.Unix(0, e.OccurredAt).UTC().Format(time.RFC3339Nano))
	add := func(name, value string) {
		if value != "" {
			text += ", " + name + " " + value
		}
	}
	add("sent as", e.RawStatus)
	add("event_id", e.EventID)
	if e.Sequenced {
		add("sequence", strconv.FormatInt(e.Sequence, 10))
	}
	for a, value := range e.Attributes {
		add(codecs.Attribute(a).String(), value)
	}
	return text
}
