package audit

import (
	"context"
	"fmt"
	"math"

	"golang.org/x/sync/errgroup"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/counting/replacement"
	"deliverystat/internal/humanize"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/processors"
	"deliverystat/processors/records"
)

// inputPartition is the comparable part of one input partition.
type inputPartition struct {
	id            int32
	phases        table.Phases
	decoder       *input.Decoder // of its last phase
	codec         replacement.Codec
	start, target int64           // the retained offsets that the table reflects
	incomplete    string          // why the table cannot be rebuilt from them; "" if it can
	sources       map[string]bool // the topics that its events were republished from
}

// compareLogs compares rows with the input and with the given parts of the sources, and adds
// rejected and skipped events to r. It returns the counts by the events. Where the input lacks
// events of the table, those are the counts of the rows.
func (s *Source) compareLogs(ctx context.Context, rows *Recounted, sources *consumed, r *Report) (*Recounted, error) {
	input, err := kafka.DescribeTopic(s.Client, s.Topics.Events)
	if err != nil {
		return nil, err
	}
	n := len(rows.tables)
	x := &effects{rows: rows, complete: make([]bool, n), retractions: map[string][]retraction{}, pending: map[uint64]bool{}, rowless: map[string]rowless{}, spans: spans{}}
	if rows.hasEndings() {
		x.endings = newEndingSet()
	}
	parts := make([]inputPartition, n)
	events := &Recounted{Settings: rows.Settings, Parts: make([]Counts, n)}
	if err := inParallel(ctx, n, func(ctx context.Context, p int) error {
		parts[p] = inputPartition{id: int32(p), sources: map[string]bool{}}
		return s.survey(ctx, x, &parts[p], input.ID)
	}); err != nil {
		return nil, err
	}
	if err := s.collectEndings(ctx, x.endings, rows, sources); err != nil {
		return nil, err
	}
	if err := inParallel(ctx, n, func(ctx context.Context, p int) (err error) {
		if events.Parts[p], err = s.compareInput(ctx, x, &parts[p]); err != nil {
			return fmt.Errorf("replaying %s/%d: %w", s.Topics.Events, p, err)
		}
		return nil
	}); err != nil {
		return nil, err
	}
	if err := s.compareSources(ctx, x, sources); err != nil {
		return nil, err
	}
	named := map[string]bool{}
	for _, part := range parts {
		for topic := range part.sources {
			if s.Sources[topic] == nil && !named[topic] {
				named[topic] = true
				x.note("not compared: source %q; pass the same --sources as to serve", topic)
			}
		}
	}
	x.report(r)
	return events, nil
}

func inParallel(ctx context.Context, n int, f func(ctx context.Context, i int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	for i := range n {
		group.Go(func() error { return f(ctx, i) })
	}
	return group.Wait()
}

// survey finds the comparable offsets of a partition, records their retractions, and the later events as pending.
// It also notes whose endings are needed.
func (s *Source) survey(ctx context.Context, x *effects, in *inputPartition, topicID string) (err error) {
	rows, settings := x.rows.tables[in.id], x.rows.Settings[in.id]
	if in.phases, err = s.phasesOf(rows.Checkpoint, settings); err != nil {
		return err
	}
	in.decoder, in.codec = in.phases.Current().Decoder, replacement.NewCodec(settings.Lifecycle)
	start, end, err := s.log(s.Topics.Events, in.id).VisibleBounds(ctx, 0)
	if err != nil {
		return err
	}
	if len(s.Sources) > 0 || x.rows.hasForwarded() {
		// The commit marker of republished or forwarded events may come after that of their original's offset.
		if end, err = s.log(s.Topics.Events, in.id).End(); err != nil {
			return err
		}
	}
	loss, err := s.findLoss(rows.Checkpoint, in.id, func() (bool, error) { return rows.InputRecreated(), nil })
	if err != nil {
		return err
	}
	in.start, in.target = start, max(start, min(rows.Checkpoint.Counted(), end))
	switch {
	case rows.Checkpoint.TopicID != topicID:
		in.target, in.incomplete = start, "was recreated and not read since"
	case loss.unrecorded:
		in.target, in.incomplete = start, loss.how
	case loss.how != "":
		in.incomplete = loss.how
	case start > 0:
		in.incomplete = fmt.Sprintf("starts at offset %d", start)
	default:
		if before, why := unknownBefore(in.phases, rows.Checkpoint); why != "" {
			in.incomplete = fmt.Sprintf("was processed %s before offset %d", why, before)
		}
	}
	x.complete[in.id] = in.incomplete == ""
	var d input.Decoded
	for r, err := range kafka.Records(ctx, s.Client, s.Topics.Events, in.id, in.start, end) {
		if err != nil {
			return fmt.Errorf("reading %s/%d: %w", s.Topics.Events, in.id, err)
		}
		x.forwarded.addOriginalOf(r)
		switch replaced := replacementIn(r, in.codec); {
		case replaced != nil && r.Offset < in.target:
			x.addRetraction(r, replaced)
			x.endings.want(replaced.DeliveryID)
		case replaced != nil:
			x.addPending(replaced.Add...)
		case r.Offset >= in.target:
			if in.decoder.Decode(table.Record(r), &d); d.Outcome == input.IsEvent && !records.Misplaced(settings, r, &d, int32(len(x.complete))) {
				x.addPending(d.Event)
			}
		case x.endings != nil:
			in.decoder.Decode(table.Copy(r), &d)
			if d.Outcome == input.IsEvent {
				x.endings.want(d.Event.DeliveryID)
			}
		}
	}
	return nil
}

func (x *effects) addPending(events ...model.Event) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for i := range events {
		x.pending[events[i].Hash] = true
	}
}

// compareInput looks up each event of a partition in the table, and replays a complete partition.
func (s *Source) compareInput(ctx context.Context, x *effects, in *inputPartition) (Counts, error) {
	settings := x.rows.Settings[in.id]
	remaining := in.phases
	replay := processors.NewReplay(remaining[0].Settings)
	replay.FollowBacklog(x.rows.tables[in.id].Checkpoint)
	enter := func(p *table.Phase) { replay.Switch(p.Settings) }
	confirmed := map[uint64]bool{} // hashes of the latest events of rows
	lookUp := func(e *model.Event, r *kafka.Record) error {
		latest, err := x.lookUp(e, placeOf(r, ""), in.id, true)
		if latest && in.incomplete != "" {
			confirmed[e.Hash] = true
		}
		return err
	}
	var d input.Decoded
	for r, err := range kafka.Records(ctx, s.Client, s.Topics.Events, in.id, in.start, in.target) {
		if err != nil {
			return nil, err
		}
		if topic := string(table.Header(r, records.HeaderSourceTopic)); topic != "" {
			in.sources[topic] = true
		}
		remaining = remaining.Advance(r.Offset, enter)
		then := &remaining[0]
		rec := table.Record(r)
		then.Decoder.Decode(rec, &d)
		misplaced := records.Misplaced(then.Settings, r, &d, int32(len(x.complete)))
		verdict := then.Settings.ValidateEvent(&d, rec.Timestamp, misplaced)
		valid := verdict.Result == counting.Applied
		if in.incomplete == "" {
			verdict = replay.Apply(rec, &d, misplaced)
		}
		if (misplaced || verdict.Reason == model.KeyMismatch) && x.forwarded.has(r) {
			continue // its copy is looked up
		}
		isMisplaced := verdict.Reason == model.WrongPartition || verdict.Reason == model.KeyMismatch
		var otherwise counting.Verdict // with the right key and partition
		if isMisplaced {
			in.decoder.Decode(table.Copy(r), &d)
			otherwise = settings.ValidateEvent(&d, rec.Timestamp, false)
		}
		if otherwise.Reason != "" && s.Topics.OwnsInput() && records.MayForward(r) {
			verdict = otherwise // as in its dead letter, because the processor would have forwarded a valid event
		}
		if verdict.Reason != "" {
			x.count(rejected, placeOf(r, verdict.Reason))
		}
		if valid && len(remaining) > 1 { // the rows are read with the current settings
			valid = resolveAgain(&d.Event, then.Settings.Lifecycle, settings)
		}
		switch replaced := replacementIn(r, in.codec); {
		case replaced != nil: // under earlier settings, its statuses may have been others
			for i := 0; i < len(replaced.Add) && len(remaining) == 1 && err == nil; i++ {
				err = lookUp(&replaced.Add[i], r)
			}
		case valid:
			err = lookUp(&d.Event, r)
		case isMisplaced && otherwise.Result == counting.Applied: // the event belongs in the counts
			_, err = x.lookUp(&d.Event, placeOf(r, verdict.Reason), x.home(d.Event.DeliveryID), false)
		}
		if err != nil {
			return nil, err
		}
	}
	if in.incomplete != "" {
		x.note("partly compared: %s/%d %s, and has the latest event of %d of %s",
			s.Topics.Events, in.id, in.incomplete, len(confirmed), humanize.Count(len(x.rows.tables[in.id].Rows), "row"))
		return x.rows.Parts[in.id], nil
	}
	remaining.Advance(math.MaxInt64, enter)
	return countsOf(replay.Tally()), nil
}
