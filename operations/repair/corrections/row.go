package corrections

import (
	"encoding/binary"
	"strings"

	"deliverystat/model"
)

// Row is a valid row of a file. It is a third of the size of a model.Event.
type Row struct {
	text       string // delivery ID, event ID, raw status and dimensions, separated by NUL; then the schedule, the time of the report and the attributes, up to the last that it has
	OccurredAt int64
	ClosedAt   int64 // the column closed_at, if the status is terminal; 0 if there is none. It is not after OccurredAt
	Sequence   int64
	Line       int32
	Status     model.Status
	Sequenced  bool
	Updated    bool // OccurredAt may be the row's last update, which need not be its status change
	Removed    bool // the column removed says that the delivery must not be counted
}

// NewRow returns the row of an event. Its texts are appended to block.
func NewRow(block *strings.Builder, e *model.Event, line int64) Row {
	start := block.Len()
	block.WriteString(e.DeliveryID)
	for _, parts := range [][]string{{e.EventID, e.RawStatus}, e.Dimensions[:]} {
		for _, part := range parts {
			block.WriteByte(0)
			block.WriteString(part)
		}
	}
	if e.PromisedBy != 0 || e.StartsAt != 0 || e.ReportedAt != 0 || e.Attributes != "" { // in the text, so that other rows need no memory for them
		var buffer [1 + 3*8]byte
		times := binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(buffer[:1], uint64(e.PromisedBy)), uint64(e.StartsAt))
		if e.ReportedAt != 0 || e.Attributes != "" {
			times = binary.LittleEndian.AppendUint64(times, uint64(e.ReportedAt))
		}
		block.Write(times)
		block.WriteString(string(e.Attributes))
	}
	return Row{text: block.String()[start:], OccurredAt: e.OccurredAt, Sequence: e.Sequence, Line: int32(line), Status: e.Status, Sequenced: e.Sequenced}
}

// ID returns the delivery ID.
func (r *Row) ID() string {
	id, _, _ := strings.Cut(r.text, "\x00")
	return id
}

// DropPromise removes the promised time.
func (r *Row) DropPromise() {
	if e := r.Event(); e.PromisedBy != 0 {
		e.PromisedBy = 0
		r.setTexts(&e)
	}
}

// setTexts replaces the texts and the schedule by those of e, which is a changed [Row.Event].
func (r *Row) setTexts(e *model.Event) {
	e.Attributes = r.Attributes()
	r.text = NewRow(new(strings.Builder), e, 0).text
}

// Attributes returns the cells of all columns that are named like attributes; see [Attributes.Of].
func (r *Row) Attributes() model.Attributes {
	const texts, timesSize = 3 + int(model.NumDimensions), 3 * 8
	rest := r.text
	for range texts {
		_, rest, _ = strings.Cut(rest, "\x00")
	}
	return model.Attributes(rest[min(len(rest), timesSize):])
}

// Event returns the event of the row, without a hash and without attributes.
func (r *Row) Event() model.Event {
	rest := r.text
	next := func() (part string) {
		part, rest, _ = strings.Cut(rest, "\x00")
		return part
	}
	e := model.Event{
		DeliveryID: next(), EventID: next(), RawStatus: next(),
		Status: r.Status, OccurredAt: r.OccurredAt, Sequence: r.Sequence, Sequenced: r.Sequenced,
	}
	for a := range e.Dimensions {
		e.Dimensions[a] = next()
	}
	if rest != "" {
		e.PromisedBy, e.StartsAt = int64(binary.LittleEndian.Uint64([]byte(rest[:8]))), int64(binary.LittleEndian.Uint64([]byte(rest[8:16])))
	}
	if len(rest) > 16 {
		e.ReportedAt = int64(binary.LittleEndian.Uint64([]byte(rest[16:24])))
	}
	return e
}
