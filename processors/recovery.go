package processors

import (
	"errors"
	"fmt"
	"slices"

	"deliverystat/codecs"
	"deliverystat/processors/exactlyonce"
)

// errNoProgress is returned for a table with rows but without a progress row: some other
// program has written it.
var errNoProgress = errors.New("the table has rows but no checkpoint row")

// Recover implements exactlyonce.State. It restores stream time from the progress row, and
// the index and the counts from the other rows, unless the state before it has them. Then it
// decides where to begin reading.
func (d *deliveryState) Recover(a *exactlyonce.Assignment) error {
	d.assignment = a
	d.log = d.log.With("partition", a.Partition)
	in := a.Inputs[0]
	progress, err := readProgress(a)
	if err != nil {
		return err
	}
	if progress != nil && progress.Partitions > 0 && progress.Partitions < a.Partitions {
		return &PartitionsError{in.Topic, int(progress.Partitions), int(a.Partitions)}
	}
	settings, err := d.settingsFor(progress)
	if err != nil {
		return err
	}
	d.decoder = d.cfg.Decoder.Under(settings.rules())
	d.audit.start(d.cfg, settings, a, d.log)
	if former, ok := a.Former.(*deliveryState); ok {
		d.audit.resume(&former.audit)
		d.partition = former.partition
		d.readCommitted = d.committedRow
	} else if err := d.restoreRows(settings, progress); err != nil {
		return err
	}
	d.described = d.cfg.outlines
	if progress != nil && (progress.TopicID != in.TopicID || described(progress, codecs.FormerInput) != "") {
		d.described = append(slices.Clip(d.described), codecs.Setting{Name: codecs.FormerInput, Value: "true"})
	}
	d.accounts.log = fmt.Sprint(in.TopicID, "/", a.Partition)
	d.start(progress, in)
	d.recoverIncidents(progress, in)
	d.running.stats.lost = in.Lost
	return nil
}

// restoreRows makes the partition from its table.
func (d *deliveryState) restoreRows(settings *Settings, progress *codecs.Progress) error {
	a := d.assignment
	d.partition = newPartition(settings, d.cfg.CachedRows/int(max(1, a.Partitions)), d.committedRow)
	if progress != nil {
		d.stream = StreamTimeOf(progress)
	}
	var forgotten []*entry
	n, rows, failed := a.Rows()
	d.index = newIndex(n)
	for key, value := range rows {
		if progress == nil {
			return exactlyonce.Permanent(errNoProgress)
		}
		if key == codecs.ProgressKey {
			continue
		}
		e, err := d.restore(key, value)
		if err != nil {
			return err
		}
		if e != nil {
			forgotten = append(forgotten, e)
		}
	}
	if err := failed(); err != nil {
		return fmt.Errorf("reading the table: %w", err)
	}
	d.index.entries.flush()
	d.backlog.restoreDeletes(forgotten)
	return nil
}

// settingsFor returns the settings for a partition with the given progress row, nil if it has
// none. A partition keeps the rules that it was begun with.
func (d *deliveryState) settingsFor(progress *codecs.Progress) (*Settings, error) {
	own := d.cfg.Settings
	if progress == nil {
		return own, nil
	}
	settings, err := own.forRow(progress)
	switch {
	case err != nil && !d.cfg.AcceptNewMeaning:
		return nil, exactlyonce.Permanent(err)
	case err != nil:
		d.log.Warn("accepted a table that was written with different settings", "err", err)
		if rules, known := RulesOf(progress.Settings); known && rules > own.rules() {
			return own.Under(rules), nil
		}
		return own, nil
	case d.cfg.AcceptNewMeaning && settings.rules() < own.rules():
		d.log.Warn("upgraded table to a newer semantics version", "from", settings.rules(), "to", own.rules())
		return own, nil
	}
	return settings, nil
}

// readProgress returns the committed progress row, or nil if there is none.
func readProgress(a *exactlyonce.Assignment) (*codecs.Progress, error) {
	value, err := a.Get(codecs.ProgressKey)
	if value == nil || err != nil {
		return nil, err //nolint:wrapcheck // names the store
	}
	progress, err := codecs.ReadProgress(value)
	if err != nil {
		return nil, fmt.Errorf("decoding the checkpoint row: %w", err)
	}
	return progress, nil
}

// start decides where to begin reading. The progress row decides, unless an operator has
// reset the committed offset. Both are written in one transaction, but to different logs:
// brokers that lose power can lose the end of one of them.
func (d *deliveryState) start(progress *codecs.Progress, in *exactlyonce.Input) {
	d.topicID = in.TopicID
	switch {
	case progress == nil:
		if in.Committed > in.LogStart {
			d.log.Warn("table is empty; reading the input from the beginning",
				"committed_offset", in.Committed, "offset", in.LogStart)
			d.resendAllAt = in.Committed
		}
		in.Start, in.Lost = in.LogStart, 0
		d.position = in.Start
	case progress.TopicID != in.TopicID:
		d.log.Warn("input topic was recreated; reading it from the beginning", "offset", in.LogStart)
		in.Start, in.Lost = in.LogStart, 0
		d.position = in.Start
		// The new topic may begin with a snapshot in random order. So nothing is
		// forgotten until the record times span the lateness again. A recovery would
		// then restore rows whose deletes are pending, so all of them must be written
		// together with the new progress row.
		d.stream.FirstRecord, d.stream.LastRecord = codecs.None, codecs.None
		d.writeAllDeletes = true
	case in.Replaced: // the runtime has logged it
		d.position = max(progress.Position, in.Start)
	default:
		if in.Committed < 0 || in.Ours { // below 0: the offsets of the group have expired
			in.StartAt(progress.Next)
		}
		if in.Start != progress.Next || in.Ours && in.Committed != progress.Next {
			d.log.Warn("start offset differs from the checkpoint row", "committed_offset", in.Committed,
				"table_offset", progress.Next, "offset", in.Start, "lost", in.Lost)
		}
		d.position = max(progress.Position, in.Start)
	}
	d.next = in.Start
	if in.Lost > 0 {
		d.log.Error("input records were deleted before they were read", "records", in.Lost, "retention_end", in.LogStart)
	}
}
