package main

import (
	"errors"
	"fmt"
	"math"

	"deliverystat/codecs"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/model"
)

const (
	inputDays     = 9 // the default retention
	tombstoneDays = 7 // delete.retention.ms, for which the markers of emptied transactions stay too
	// maxInputDeliveries limits the input, which only three commands read, and which would take longest to write.
	maxInputDeliveries = 900_000
	// summaryDays includes the last complete day, which a daily run of archive writes.
	summaryDays = 3
	// uncompactedHours is between min.compaction.lag.ms and the time that fills a segment of the table.
	uncompactedHours = 6
	// evictionMargin is the number of ticks after which the stream time of every partition has passed an eviction.
	evictionMargin = 100
)

// monthLogs writes the input, the table, the endings and the summaries as the service and Kafka's log cleaner leave them.
type monthLogs struct {
	*month
	parts [partitions]monthPartition
	// The first ticks of the retained input, of the retained tombstones, and of the records that are not compacted.
	inputFrom, tombstonesFrom, uncompactedFrom int

	codec  *counting.EndingCodec
	copies [8][]byte // recent endings
}

type monthPartition struct {
	input, table, endings, summaries *logWriter
	checkpoint                       *model.CheckpointRow
}

// writeLogs writes the ticks before until. prefix begins the folders of the partitions, and checkpoints are the rows of
// an empty installation.
func (m *month) writeLogs(prefix string, checkpoints []*model.CheckpointRow, until int) error {
	l := &monthLogs{
		month: m, codec: m.rules.NewEndingCodec(), inputFrom: m.ticks - m.inputTicks(),
		tombstonesFrom: m.ticks - tombstoneDays*m.perDay, uncompactedFrom: m.ticks - uncompactedHours*m.perDay/24,
	}
	for p := range l.parts {
		dir := func(topic string) string { return fmt.Sprintf("%s%s-%d", prefix, topic, p) }
		l.parts[p] = monthPartition{
			input: newLogWriter(dir(inputName), int64(l.inputFrom)), table: newLogWriter(dir(tableName), 0),
			endings: newLogWriter(dir(endingsName), 0), summaries: newLogWriter(dir(summariesName), 0),
			checkpoint: checkpoints[p],
		}
		l.parts[p].table.commit(m.time(0).UnixMilli(), 0) // compaction leaves the log start offset at 0
	}
	for tick := l.lifetime(); tick < until; tick++ {
		l.evict(tick)
		l.addEvents(tick)
		l.addSummary(tick)
		if endsEpoch(tick) || tick == until-1 {
			for p := range l.parts {
				l.commit(&l.parts[p], tick)
			}
		}
	}
	var err error
	for _, part := range l.parts {
		for _, w := range []*logWriter{part.input, part.table, part.endings, part.summaries} {
			w.closeSegment()
			err = errors.Join(err, w.err)
		}
	}
	return err
}

func (m *month) inputTicks() int { return min(inputDays*m.perDay, maxInputDeliveries) }

// lifetime returns the ticks from the start of a delivery to its tombstone.
func (m *month) lifetime() int { return lastStep*m.gap + m.perDay + evictionMargin }

func (l *monthLogs) evict(tick int) {
	n := tick - l.lifetime()
	id, key, p := monthID(n)
	part := &l.parts[p]
	ending := &l.copies[n%len(l.copies)]
	// Most endings that neither the input nor an export names are copies, which saves most of the time.
	named := n+lastStep*l.gap >= l.inputFrom || tick >= l.uncompactedFrom
	if named || n%1024 < len(l.copies) {
		row := l.row(id, n, lastStep)
		*ending = stored.AppendEnding(nil, part.checkpoint.Endings.Generation, l.codec.Append(nil, row))
		part.checkpoint.Watermark = max(part.checkpoint.Watermark, l.rules.GreatestOrderTime(row))
	}
	part.endings.add(key, *ending)
	if tick >= l.tombstonesFrom {
		part.table.add(id, nil)
	}
}

func (l *monthLogs) addEvents(tick int) {
	for step := range steadyStatuses {
		n := tick - step*l.gap
		replacedAt := tick + l.gap
		if step == lastStep {
			replacedAt = n + l.lifetime()
		}
		if replacedAt >= l.uncompactedFrom {
			id, _, p := monthID(n)
			row := l.row(id, n, step)
			part := &l.parts[p]
			part.table.add(id, stored.AppendRow(l.rules.Lifecycle, nil, row))
			part.checkpoint.StreamTime = max(part.checkpoint.StreamTime, row.Latest.OccurredAt)
		}
	}
	if tick >= l.inputFrom {
		for _, r := range l.records("", tick) {
			l.parts[r.Partition].input.add(string(r.Key), r.Value)
		}
	}
}

func (l *monthLogs) addSummary(tick int) {
	if tick < l.ticks-summaryDays*l.perDay {
		return
	}
	n := tick - lastStep*l.gap
	id, _, p := monthID(n)
	row := l.row(id, n, lastStep)
	l.parts[p].summaries.add(id, codecs.AppendSummary(l.rules.Lifecycle, nil, id, row, row.Summarized, l.rules.SummaryArrival(row, row.Summarized)))
}

func (l *monthLogs) commit(part *monthPartition, tick int) {
	const recordsPerEpoch = 5 // of a partition of the table: four rows and the checkpoint row
	now := l.time(tick)
	row := part.checkpoint
	compacted := tick < l.uncompactedFrom
	if part.input.count > 0 {
		row.Next = part.input.next
		row.Position = row.Next
		part.input.commit(now.UnixMilli(), 0)
	}
	if part.summaries.count > 0 {
		part.summaries.commit(now.UnixMilli(), 0)
	}
	switch {
	case part.endings.count == 0:
	case compacted:
		part.endings.commit(now.UnixMilli(), 1)
	default:
		row.Endings.Epochs++
		part.endings.add(model.CheckpointRowKey, stored.AppendEndingsMarker(nil, row.Endings.Generation, row.Endings.Epochs))
		part.endings.commit(now.UnixMilli(), 0)
	}
	switch {
	case tick < l.tombstonesFrom:
	case compacted:
		part.table.commit(now.UnixMilli(), recordsPerEpoch)
	case part.table.count > 0:
		row.FirstRecord = l.time(0).UnixNano()
		row.LastRecord = now.UnixNano()
		row.Endings.Until = math.MaxInt64
		row.Endings.Reach = row.StreamTime - int64(l.rules.RememberEndings)
		row.Endings.Swept = row.Endings.Reach // a sweep would add its CPU time to the start
		part.table.add(model.CheckpointRowKey, stored.AppendCheckpointRow(nil, row))
		part.table.commit(now.UnixMilli(), 0)
	}
}
