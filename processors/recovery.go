package processors

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lovoo/goka"

	"deliverystat/codecs"
	"deliverystat/processors/exactlyonce"
)

// errNoCheckpointRow is returned for a table with rows but without a checkpoint row: some other
// program has written it.
var errNoCheckpointRow = errors.New("the table has rows but no checkpoint row")

// Recover implements exactlyonce.State. It restores stream time from the checkpoint row, and
// the index and the counts from the other rows, unless the state before it has them. Then it
// decides where to begin reading.
func (d *deliveryState) Recover(a *exactlyonce.Assignment) error {
	d.assignment = a
	d.log = d.log.With("partition", a.Partition)
	in := a.Inputs[0]
	checkpointRow, err := readCheckpointRow(a)
	if err != nil {
		return err
	}
	if checkpointRow != nil && checkpointRow.Partitions > 0 && checkpointRow.Partitions < a.Partitions {
		return &PartitionsError{in.Topic, int(checkpointRow.Partitions), int(a.Partitions)}
	}
	settings, err := d.settingsFor(checkpointRow)
	if err != nil {
		return err
	}
	d.decoder = d.cfg.Decoder.Under(settings.semanticsVersion())
	d.audit.start(d.cfg, settings, a, d.log)
	if former, ok := a.Former.(*deliveryState); ok {
		d.audit.resume(&former.audit)
		d.partition = former.partition
		d.readCommitted = d.committedRow
	} else if err := d.restoreRows(settings, checkpointRow); err != nil {
		return err
	}
	d.summaries = goka.Stream(d.cfg.Topics.Summaries)
	d.ctx.group, d.ctx.assignment, d.ctx.output = goka.Group(d.cfg.Topics.DeliveryGroup), a, d.summaries
	d.described = d.cfg.outlines
	if checkpointRow != nil && (checkpointRow.TopicID != in.TopicID || described(checkpointRow, codecs.FormerInput) != "") {
		d.described = append(slices.Clip(d.described), codecs.Setting{Name: codecs.FormerInput, Value: "true"})
	}
	d.accounts.log = fmt.Sprint(in.TopicID, "/", a.Partition)
	d.start(checkpointRow, in)
	d.recoverIncidents(checkpointRow, in)
	d.running.stats.lost = in.Lost
	return nil
}

// restoreRows makes the partition from its table.
func (d *deliveryState) restoreRows(settings *Settings, checkpointRow *codecs.Progress) error {
	a := d.assignment
	d.partition = newPartition(settings, d.cfg.CachedRows/int(max(1, a.Partitions)), d.committedRow)
	if checkpointRow != nil {
		d.stream = StreamTimeOf(checkpointRow)
	}
	var evicted []*entry
	n, rows, failed := a.Rows()
	d.index = newIndex(n)
	for key, value := range rows {
		if checkpointRow == nil {
			return exactlyonce.Permanent(errNoCheckpointRow)
		}
		if key == codecs.ProgressKey {
			continue
		}
		e, err := d.restore(key, value)
		if err != nil {
			return err
		}
		if e != nil {
			evicted = append(evicted, e)
		}
	}
	if err := failed(); err != nil {
		return fmt.Errorf("reading the table: %w", err)
	}
	d.index.entries.flush()
	d.deferred.restoreTombstones(evicted)
	return nil
}

// settingsFor returns the settings for a partition with the given checkpoint row, nil if it has
// none. A partition keeps the rules that it was begun with.
func (d *deliveryState) settingsFor(checkpointRow *codecs.Progress) (*Settings, error) {
	own := d.cfg.Settings
	if checkpointRow == nil {
		return own, nil
	}
	settings, err := own.forRow(checkpointRow)
	switch {
	case err != nil && !d.cfg.AcceptNewMeaning:
		return nil, exactlyonce.Permanent(err)
	case err != nil:
		d.log.Warn("accepted a table that was written with different settings", "err", err)
		if version, known := RulesOf(checkpointRow.Settings); known && version > own.semanticsVersion() {
			return own.Under(version), nil
		}
		return own, nil
	case d.cfg.AcceptNewMeaning && settings.semanticsVersion() < own.semanticsVersion():
		d.log.Warn("upgraded table to a newer semantics version", "from", settings.semanticsVersion(), "to", own.semanticsVersion())
		return own, nil
	}
	return settings, nil
}

// readCheckpointRow returns the committed checkpoint row, or nil if there is none.
func readCheckpointRow(a *exactlyonce.Assignment) (*codecs.Progress, error) {
	value, err := a.Get(codecs.ProgressKey)
	if value == nil || err != nil {
		return nil, err //nolint:wrapcheck // names the store
	}
	checkpointRow, err := codecs.ReadProgress(value)
	if err != nil {
		return nil, fmt.Errorf("decoding the checkpoint row: %w", err)
	}
	return checkpointRow, nil
}

// start decides where to begin reading. The checkpoint row decides, unless an operator has
// reset the committed offset. Both are written in one transaction, but to different logs:
// brokers that lose power can lose the end of one of them.
func (d *deliveryState) start(checkpointRow *codecs.Progress, in *exactlyonce.Input) {
	d.topicID = in.TopicID
	switch {
	case checkpointRow == nil:
		if in.Committed > in.LogStart {
			d.log.Warn("table is empty; reading the input from the beginning",
				"committed_offset", in.Committed, "offset", in.LogStart)
			d.resendAllAt = in.Committed
		}
		in.Start, in.Lost = in.LogStart, 0
		d.position = in.Start
	case checkpointRow.TopicID != in.TopicID:
		d.log.Warn("input topic was recreated; reading it from the beginning", "offset", in.LogStart)
		in.Start, in.Lost = in.LogStart, 0
		d.position = in.Start
		// The new topic may begin with a snapshot in random order. So nothing is
		// evicted until the record times span the lateness again. A recovery would
		// then restore rows whose deletes are pending, so all of them must be written
		// together with the new checkpoint row.
		d.stream.FirstRecord, d.stream.LastRecord = codecs.None, codecs.None
		d.writeAllTombstones = true
	case in.Replaced: // the runtime has logged it
		d.position = max(checkpointRow.Position, in.Start)
	default:
		if in.Committed < 0 || in.Ours { // below 0: the offsets of the group have expired
			in.StartAt(checkpointRow.Next)
		}
		if in.Start != checkpointRow.Next || in.Ours && in.Committed != checkpointRow.Next {
			d.log.Warn("start offset differs from the checkpoint row", "committed_offset", in.Committed,
				"table_offset", checkpointRow.Next, "offset", in.Start, "lost", in.Lost)
		}
		d.position = max(checkpointRow.Position, in.Start)
	}
	d.next = in.Start
	if in.Lost > 0 {
		d.log.Error("input records were deleted before they were read", "records", in.Lost, "retention_end", in.LogStart)
	}
}
