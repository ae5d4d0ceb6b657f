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

type profileCommand struct {
	Check   profileCheckCommand   `cmd:"" help:"Validate a profile and show how it reads a sample." example:"profile check korean --sample=events.jsonl"`
	Propose profileProposeCommand `cmd:"" help:"Propose a profile for the events in a file or topic, with questions where they are ambiguous." example:"profile propose events.jsonl"`
}

type profileCheckCommand struct {
	File          string `arg:"" help:"A YAML file, or the name of a built-in profile: ${profiles}." placeholder:"FILE|NAME"`
	Sample        string `help:"JSON or CSV file of events to decode; - for stdin." placeholder:"FILE"`
	FailOnUnknown bool   `help:"Also exit with 1 if the sample has unknown statuses."`
}

func (c *profileCheckCommand) run(_ context.Context, p *process) error {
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

// printErrors prints the errors of a profile, one per line.
func (c *profileCheckCommand) printErrors(w io.Writer, err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.As(err, new(*fs.PathError)) {
		return exit.With(exit.Usage, err)
	}
	if _, printErr := fmt.Fprintln(w, err); printErr != nil {
		return fmt.Errorf("printing errors: %w", printErr)
	}
	return fmt.Errorf("profile %s is invalid: %d errors", c.File, strings.Count(err.Error(), "\n")+1)
}

// maxLeadingRejections ends the check of a sample in which no record has been accepted yet.
const maxLeadingRejections = 100_000

// maxShown is the number of events of a sample that are printed individually.
const maxShown = 20

// showSample decodes a sample as if each record were keyed by its delivery ID. It prints the first
// events and a summary, and returns an error if any record is rejected.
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
	var readErr error
	for {
		if events+ignored == 0 && summary.Refused() == maxLeadingRejections {
			readErr = fmt.Errorf("stopped, because the first %d records were all rejected", maxLeadingRejections)
			break
		}
		var record samples.Record
		if readErr = sample.Read(&record); readErr != nil {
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
		if events+ignored <= maxShown {
			_, _ = fmt.Fprintf(out, "%s: %s\n", record.Place, describeDecoded(&decoded, profile.Lifecycle())) // Flush returns the error
		}
	}
	if errors.Is(readErr, io.EOF) {
		readErr = nil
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
	case readErr != nil:
		return fmt.Errorf("--sample: %w", readErr)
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

// describeDecoded formats a decoded record as one line.
func describeDecoded(out *codecs.Decoded, l *codecs.Lifecycle) string {
	if out.Outcome == codecs.IsIgnored {
		return "ignored"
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
