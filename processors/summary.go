package processors

import (
	"slices"

	"deliverystat/codecs"
)

// summary is a record for the topic delivery-summaries. Its JSON is made when it is sent: that
// is four times the size of the row, and would be the greatest part of an epoch.
type summary struct {
	key     string
	row     codecs.PackedRow
	closing codecs.Closing
	encoder *summaryEncoder // set when the epoch is written
}

// summaryEncoder is what the summaries of an epoch share.
type summaryEncoder struct {
	lifecycle *codecs.Lifecycle
	buffer    codecs.RowBuffer
}

// AppendTo implements exactlyonce.LazyValue.
func (s *summary) AppendTo(b []byte) []byte {
	return s.encoder.lifecycle.AppendSummary(b, s.key, s.encoder.buffer.Unpack(s.row), s.closing)
}

// closing returns what the last summary of a delivery in this state must say.
func (st RowState) closing() codecs.Closing {
	if !st.Closed {
		return codecs.Closing{}
	}
	return codecs.Closing{Status: st.Status, ClosedAt: st.ClosedAt}
}

// summarize adds a summary of row to the running epoch, and returns what it says.
//
// A missing summary is always written before the row changes again or is deleted. So the
// summaries of a delivery depend only on the log, not on where epochs end.
func (p *partition) summarize(key string, row *codecs.Row) codecs.Closing {
	closing := p.settings.RowState(row, p.stream).closing()
	p.scratch.bytes = codecs.PackedRow(p.scratch.bytes).Pack(row)
	p.running.summaries = append(p.running.summaries, summary{key: key, row: slices.Clone(p.scratch.bytes), closing: closing})
	return closing
}

// writeSummary writes the summary that e needs, and records that in its row unless the row
// is deleted.
func (p *partition) writeSummary(e *entry) error {
	row, err := p.row(e)
	if err != nil {
		return err
	}
	row.Summarized = p.summarize(e.key, row)
	e.needsSummary = false
	if !e.needsTombstone {
		p.save(e, row)
	}
	return nil
}
