package processors

import (
	"slices"

	"deliverystat/codecs"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/model"
)

// summary is a record for the topic delivery-summaries. Its JSON is encoded when it is sent: it
// has four times the size of the row, and would fill a third of the heap on a backlog.
type summary struct {
	key     string
	row     stored.PackedRow
	closing model.Closing
	encoder *summaryEncoder // set when the epoch is written
}

// summaryEncoder is what the summaries of an epoch share.
type summaryEncoder struct {
	settings *counting.Settings
	buffer   stored.RowBuffer
}

// AppendTo implements exactlyonce.LazyValue.
func (s *summary) AppendTo(b []byte) []byte {
	settings, row := s.encoder.settings, s.encoder.buffer.Unpack(s.row)
	return codecs.AppendSummary(settings.Lifecycle, b, s.key, row, s.closing, settings.SummaryArrival(row, s.closing))
}

// addSummary adds a value that a callback has emitted to the running epoch.
func (p *partition) addSummary(key string, value any) {
	d := value.(*delivery)
	if !d.Closed {
		p.running.stats.reopened++
	}
	p.scratch.bytes = stored.PackedRow(p.scratch.bytes).Pack(d.row)
	p.running.summaries = append(p.running.summaries, summary{key: key, row: slices.Clone(p.scratch.bytes), closing: d.Closing()})
}
