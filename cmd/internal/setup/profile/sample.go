package profile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/counting"
	"deliverystat/internal/humanize"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/model/attr"
	"deliverystat/operations/inspect/table"
	"deliverystat/operations/setup/proposal"
	"deliverystat/operations/setup/trial"
	"deliverystat/processors/republish"
)

// maxLeadingRejections ends the check of a sample in which no record has been accepted yet.
const maxLeadingRejections = 100_000

// maxShown is the number of events of a sample that are printed individually.
const maxShown = 20

// sampleCheck shows how a profile reads a file or a topic: the first events, and a summary.
type sampleCheck struct {
	profile  *input.Profile
	settings *counting.Settings // with the statuses of the deployment

	feed            *samples.Feed
	order           *trial.LogOrder
	resting         *trial.IgnoredStatuses
	result          *proposal.Check
	decoder         *input.Decoder // with which result reads its records
	events, ignored int
	closingsAhead   int      // those of the events that count at the limit of --max-future
	firstAhead      string   // the place of the first of them
	first           []string // descriptions of the first records
	notes, warnings []string
	inTopic         string // names the topic of the current record, if there are several
}

// readFile decodes a file as if each record were keyed by its delivery ID.
func (c *sampleCheck) readFile(sample *samples.Reader) error {
	decoder, err := c.profile.NewSourceDecoder(input.FormatAuto, c.settings.Lifecycle)
	if err != nil {
		return err
	}
	sample.Split, c.feed = decoder.Split, samples.NewFeed(decoder)
	defer func() { c.notes = sample.Notes() }()
	c.order = trial.NewLogOrder(c.settings, decoder.ForSamples())
	c.resting = trial.NewIgnoredStatuses(decoder.ForSamples())
	c.result, c.decoder = proposal.NewCheck(c.profile), decoder.AnyKey()
	for c.events+c.ignored > 0 || c.feed.Rejected() < maxLeadingRejections {
		var record samples.Record
		switch err := sample.Read(&record); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("--sample: %w", err)
		case record.TooLong:
			c.feed.Reject("too_long", record.Place, fmt.Sprintf("the record exceeds %d bytes", samples.MaxRecord))
			continue
		}
		isRecord := record.Time != 0
		c.result.Add(&record, 0)
		c.resting.Add(new(record.AsWritten())) // before Decode, which gives a timestamp only to counted records
		decoded := c.feed.Decode(&record)
		validate := c.settings.ValidateEvent
		if !isRecord { // like the row of an export, it has no timestamp at which a closing could count
			validate = c.settings.ValidateAsStated
		}
		verdict := validate(&decoded, record.AsWritten().Timestamp, false)
		if verdict.Reason != "" && record.Why() != "" {
			verdict.Detail += ": " + record.Why()
		}
		c.add(&decoded, verdict, record.Place)
		c.order.Add(new(record.AsWritten()))
	}
	return fmt.Errorf("--sample: stopped, because the first %d records were all rejected", maxLeadingRejections)
}

// readTopics decodes records with the reader that serve uses for a source.
func (c *sampleCheck) readTopics(topics []string, records []*kafka.Record, schemas republish.Schemas) error {
	decoder, err := c.profile.NewSourceDecoder(input.FormatAuto, c.settings.Lifecycle)
	if err != nil {
		return err
	}
	c.order = trial.NewLogOrder(c.settings, decoder.AnyKey())
	c.resting = trial.NewIgnoredStatuses(decoder.AnyKey())
	c.result, c.decoder = proposal.NewCheck(c.profile), decoder.AnyKey()
	c.feed, decoder = samples.NewTopicFeed(decoder.AnyKey())
	readers, shifted := map[string]*republish.Reader{}, map[string]shifts{}
	for _, topic := range topics {
		shifted[topic] = shifts{}
		readers[topic] = republish.NewReader(&republish.ReaderConfig{Source: topic, Settings: c.settings, Decoder: decoder, Schemas: schemas})
	}
	for _, r := range records {
		at := samples.PlaceInTopic(r.Partition, r.Offset)
		if len(topics) > 1 {
			c.inTopic = "topic " + r.Topic + ": "
		}
		readers[r.Topic].Read(r, func(decoded *input.Decoded, _ input.Element, verdict counting.Verdict) {
			if decoded.Outcome == input.IsEvent {
				shifted[r.Topic].add(readers[r.Topic].Shift())
				c.feed.Event(decoded, at)
			}
			c.add(decoded, verdict, at)
		})
		opened := input.Record{Timestamp: r.Timestamp.UnixNano(), Topic: r.Topic, Headers: table.Record(r).Headers}
		if reason, _ := republish.OpenRecord(schemas, r, &opened); reason == "" {
			c.order.Add(&opened)
			c.resting.Add(&opened)
			record := samples.Record{Topic: r.Topic, Key: []byte(opened.Key), Value: opened.Value, Time: opened.Timestamp}
			if len(r.Headers) > 0 {
				record.Headers = opened.Headers()
			}
			c.result.Add(&record, 0)
		}
	}
	for _, topic := range topics {
		if len(topics) > 1 {
			c.notes = append(c.notes, "the sample has "+humanize.Count(shifted[topic].events(), "event")+" of topic "+topic)
		}
		if warning := shifted[topic].warning(topic); warning != "" {
			c.warnings = append(c.warnings, warning)
		}
	}
	return nil
}

func (c *sampleCheck) add(decoded *input.Decoded, verdict counting.Verdict, at samples.Place) {
	switch {
	case verdict.Reason != "":
		c.feed.Reject(verdict.Reason, at, c.inTopic+verdict.Detail)
		return
	case decoded.Outcome == input.IsIgnored:
		c.ignored++
	default:
		c.events++
	}
	if decoded.StatedAt != 0 {
		c.closingsAhead++
		c.firstAhead = cmp.Or(c.firstAhead, fmt.Sprint(c.inTopic, at))
	}
	if c.events+c.ignored <= maxShown {
		c.first = append(c.first, fmt.Sprintf("%s: %s", at, c.inTopic+describeDecoded(decoded, c.settings.Lifecycle)))
	}
}

// conclude adds the sample to r. It returns readErr, or else an error if the profile does not fit the sample.
func (c *sampleCheck) conclude(r *checkReport, readErr error, failOnUnknown bool) error {
	if c.feed == nil {
		return readErr
	}
	if c.closingsAhead > 0 {
		c.warnings = append(c.warnings, fmt.Sprintf("closings that are dated beyond --max-future, and count at that limit: %d, the first in %s; "+
			"if these are local times, set zone in the profile", c.closingsAhead, c.firstAhead))
	}
	rejected := c.feed.Rejected()
	total := c.events + c.ignored + rejected
	r.Sample = &sampleReport{
		Records: total, Events: c.events, Ignored: c.ignored, Rejected: rejected, UnknownStatuses: c.feed.UnknownStatuses(),
		First: append([]string{}, c.first...), Findings: append([]string{}, c.feed.Findings()...),
		Warnings: append([]string{}, c.warnings...), Notes: append([]string{}, slices.Concat(c.notes, c.feed.Notes(), c.resting.Findings(), c.result.Notes(c.decoder, c.settings))...),
		summary: c.feed,
	}
	switch contradiction := c.order.Contradiction(); {
	case readErr != nil:
		return readErr
	case total == 0:
		return errors.New("the sample has no records")
	case total == 1 && rejected == 1:
		return errors.New("the record was rejected")
	case rejected > 0:
		return fmt.Errorf("%d of %d records were rejected", rejected, total)
	case total == 1 && c.events == 0:
		return errors.New("the record was ignored: check only and except in the profile")
	case c.events == 0:
		return fmt.Errorf("all %d records were ignored: check only and except in the profile", total)
	case contradiction != "":
		return errors.New(contradiction)
	case failOnUnknown && c.feed.UnknownStatuses() == 1:
		return errors.New("1 status is not in the profile")
	case failOnUnknown && c.feed.UnknownStatuses() > 0:
		return fmt.Errorf("%d statuses are not in the profile", c.feed.UnknownStatuses())
	}
	return nil
}

// describeDecoded formats a decoded record as one line.
func describeDecoded(out *input.Decoded, l *model.Lifecycle) string {
	if out.Outcome == input.IsIgnored {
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
	for a, value := range e.Dimensions {
		add(model.Dimension(a).String(), value)
	}
	for v := range attr.Stored(e.Attributes) {
		add("attribute "+v.Name, cmp.Or(v.Text, "(cleared)"))
	}
	for i, at := range []int64{e.PromisedBy, e.StartsAt} {
		if at != 0 {
			add([]string{"promised_by", "starts_at"}[i], time.Unix(0, at).UTC().Format(time.RFC3339Nano))
		}
	}
	return text
}
