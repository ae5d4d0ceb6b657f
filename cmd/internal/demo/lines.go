package demo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"deliverystat/cmd/internal/service"
	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/brokers"
	"deliverystat/operations/repair/deadletters"
	"deliverystat/operations/setup/market"
	"deliverystat/operations/setup/proposal"
	"deliverystat/operations/setup/trial"
)

// produceLines sends each record of Events, keyed by its delivery ID, and prints the results.
func (o *Options) produceLines(ctx context.Context, s *service.Service, cluster *brokers.Cluster) error {
	decoder, err := o.Decoder()
	if err != nil {
		return err
	}
	o.Events.Split = decoder.Split       // the demo has no source to split records with several events
	sent := map[[2]int64]samples.Place{} // the location of each record in the file, by partition and offset
	producer, err := market.NewProducer(ctx, cluster.Config, o.Topics().Events, func(partition int32, offset, place int64) {
		sent[[2]int64{int64(partition), offset}] = samples.Place(place)
	})
	if err != nil {
		return err
	}
	feed, counted := samples.NewFeed(decoder), &review{trial.NewReview(o.Semantics.Settings(o.Lifecycle())), proposal.NewCheck(o.CheckedProfile())}
	answer := func(*samples.Record, *input.Decoded) error { return nil }
	if o.Typed {
		answer = o.startAnswers(ctx, s, cluster)
	}
	err = o.sendRecords(ctx, feed, producer, counted, answer)
	if err = errors.Join(err, producer.Close()); err != nil {
		return err
	}
	if err := awaitCounted(ctx, s, producer.Sent()); err != nil {
		return err
	}
	deliveries, err := o.account(ctx, cluster, s.Read().Counts)
	if err != nil {
		return err
	}
	o.loading.Store(false)
	deadLetters, err := kafka.LastOfTopics(ctx, cluster.Client, kafka.AllRecords, o.Topics().DeadLetters)
	if err != nil {
		return err
	}
	for _, m := range slices.Concat(deadLetters...) {
		l := deadletters.FromRecord(m)
		feed.Reject(l.Reason, sent[[2]int64{int64(l.Source.Partition), l.Source.Offset}], l.Detail)
	}
	return o.report(results(s.Gather()), &feed.Summary, deliveries, slices.Concat(o.Events.Notes(), feed.Notes(), counted.findings(decoder)))
}

// review has the events of a file, and a sample of its records.
type review struct {
	events  *trial.Review
	records *proposal.Check
}

// findings returns a sentence for each sign that the profile does not fit the file.
func (r *review) findings(decoder *input.Decoder) []string {
	notes, severalParcels := r.records.NotesOnIDs(decoder.AnyKey())
	return append(notes, r.events.Findings(severalParcels)...)
}

// awaitCounted waits until the counts and the metrics reflect this many records.
func awaitCounted(ctx context.Context, s *service.Service, records int64) error {
	return await(ctx, func() bool {
		var reflected int64
		for _, next := range s.Read().Counts.Position.Next {
			reflected += next
		}
		return reflected >= records && sum(results(s.Gather())) >= records
	})
}

// tooLong is the rejection reason of a record that is too large for any topic, and is not sent.
const tooLong model.Reason = "too_long"

// sendRecords sends the records of a file, and adds their events to counted.
func (o *Options) sendRecords(ctx context.Context, feed *samples.Feed, to *market.Producer, counted *review, answer answerFunc) error {
	pace, settings := market.NewPace(o.Rate), o.Semantics.Settings(o.Lifecycle())
	var read samples.Record
	var decoded input.Decoded
	for {
		switch err := o.Events.Read(&read); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("--events: %w", err)
		case read.TooLong:
			feed.Reject(tooLong, read.Place, fmt.Sprintf("not sent: the record exceeds %d bytes", samples.MaxRecord))
			continue
		}
		if err := pace.Wait(ctx); err != nil {
			return err
		}
		counted.records.Add(&read, 0)
		decoded = feed.Decode(&read)
		if decoded.Outcome == input.IsEvent {
			settings.ValidateEvent(&decoded, read.AsWritten().Timestamp, false) // dates a closing as the service does
			counted.events.Add(&decoded.Event)
		}
		feed.Rekey(&read, &decoded)
		record := market.Record{Key: read.Key, Value: read.Value, Headers: read.Headers, Time: read.Time, Tag: int64(read.Place)}
		if err := to.Send(ctx, record); err != nil {
			return err
		}
		if err := answer(&read, &decoded); err != nil {
			return err
		}
	}
}

// report prints how many records had each result.
func (o *Options) report(results map[string]int64, summary *samples.Summary, deliveries string, notes []string) error {
	var b bytes.Buffer
	fmt.Fprintf(&b, "%d events read:\n", sum(results))
	for _, result := range []string{"applied", "duplicate", "stale", "ignored", "dead_letter"} {
		fmt.Fprintf(&b, "  %-12s %d\n", result, results[result])
	}
	_, _ = summary.WriteTo(&b) // writes to a buffer cannot fail
	b.WriteString(deliveries)
	for _, note := range notes {
		fmt.Fprintf(&b, "Note: %s.\n", note)
	}
	if _, err := o.Out.Write(b.Bytes()); err != nil {
		return fmt.Errorf("printing the event results: %w", err)
	}
	return nil
}

// results returns how many events had each result.
func results(from prometheus.Gatherer) map[string]int64 {
	out := map[string]int64{}
	families, _ := from.Gather() // partial results are returned despite an error
	i := slices.IndexFunc(families, func(f *dto.MetricFamily) bool { return f.GetName() == "deliverystat_events_total" })
	if i < 0 {
		return out
	}
	for _, m := range families[i].GetMetric() {
		for _, l := range m.GetLabel() {
			out[l.GetValue()] = int64(m.GetCounter().GetValue())
		}
	}
	return out
}

func sum(results map[string]int64) (total int64) {
	for _, n := range results {
		total += n
	}
	return total
}
