package stored

import (
	"encoding/binary"

	"deliverystat/internal/plaintext"
	"deliverystat/model"
)

// PackedRow is the in-memory form of a row: untagged fields, with statuses by rank. Decoded rows
// would triple the memory and spend a fifth of CPU time in garbage collection, and Protobuf
// encoding per event would cost a seventh. It is neither versioned nor validated, so it must never
// leave the process.
type PackedRow []byte

// The marker after a dimension's value says which event set it.
const (
	packedNoKey   = iota // the latest event
	packedSameKey        // the event whose key was packed last
	packedNewKey         // the event whose key follows
)

// Pack encodes r into the memory of b. The strings of r must not point into b.
func (b PackedRow) Pack(r *model.Row) PackedRow {
	b = b[:0].key(&r.Latest).text(r.RawStatus).text(string(r.Corrections)).flag(r.SkippedEnding)
	b = append(b, byte(r.Summarized.Status)).number(r.Summarized.ClosedAt).flag(r.Withheld)
	b = binary.LittleEndian.AppendUint16(b, uint16(r.Source))
	unusual := r.History != "" || r.Since != 0 || r.ForgottenUntil != 0 || r.ThinnedUntil != 0 || r.PartialUntil != 0 || r.RememberedFrom != 0
	if b = b.flag(unusual); unusual {
		b = b.text(r.History).number(r.Since).number(r.ForgottenUntil).number(r.ThinnedUntil).number(r.PartialUntil).number(r.RememberedFrom)
	}
	if b = b.flag(r.Attributes != ""); r.Attributes != "" {
		b = b.text(string(r.Attributes)).text(string(r.ReplacedAttributes))
	}
	b = b.flag(r.UnmarkedAt != 0)
	if r.UnmarkedAt != 0 {
		b = b.number(r.UnmarkedAt)
	}
	if b = b.flag(len(r.Schedule) > 0); len(r.Schedule) > 0 {
		size := len(b)
		b = model.AppendSchedule(append(b, 0, 0), r.Schedule, r.Latest.OccurredAt, nil)
		binary.LittleEndian.PutUint16(b[size:], uint16(len(b)-size-2))
	}
	var last *model.OrderKey
	for a := range r.Dimensions {
		b = b.text(r.Dimensions[a].Value)
		switch k := r.Dimensions[a].Key; k {
		case nil:
			b = append(b, packedNoKey)
		case last:
			b = append(b, packedSameKey)
		default:
			b, last = append(b, packedNewKey).key(k), k
		}
	}
	b = binary.AppendUvarint(b, uint64(len(r.Repeats)))
	for _, t := range r.Repeats {
		b = b.number(t)
	}
	for _, t := range r.Timeline {
		b = append(b, byte(t.Status)).number(t.First).flag(t.Last != t.First)
		if t.Last != t.First {
			b = b.number(t.Last)
		}
	}
	return b
}

func (b PackedRow) key(k *model.OrderKey) PackedRow {
	b = append(b, byte(k.Status)).flag(k.ZeroSequence)
	return b.number(k.OccurredAt).number(k.Sequence).number(int64(k.Hash)).text(k.EventID)
}

func (b PackedRow) number(n int64) PackedRow { return binary.LittleEndian.AppendUint64(b, uint64(n)) }

func (b PackedRow) text(s string) PackedRow {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

func (b PackedRow) flag(set bool) PackedRow {
	if set {
		return append(b, 1)
	}
	return append(b, 0)
}

// Unpack is Read for a packed row.
func (buf *RowBuffer) Unpack(b PackedRow) *model.Row {
	r, u := &buf.row, unpacker{row: b}
	u.key(&r.Latest)
	r.RawStatus, r.Corrections, r.SkippedEnding = u.text(), model.Corrections(u.text()), u.byte() != 0
	r.Summarized.Status, r.Summarized.ClosedAt = model.Status(u.byte()), u.number()
	r.Withheld = u.byte() != 0
	r.Source = model.SourceMark(u.byte()) | model.SourceMark(u.byte())<<8
	if r.History, r.Since, r.ForgottenUntil, r.ThinnedUntil, r.PartialUntil, r.RememberedFrom = "", 0, 0, 0, 0, 0; u.byte() != 0 {
		r.History, r.Since, r.ForgottenUntil, r.ThinnedUntil, r.PartialUntil = u.text(), u.number(), u.number(), u.number(), u.number()
		r.RememberedFrom = u.number()
	}
	if r.Attributes, r.ReplacedAttributes = "", ""; u.byte() != 0 {
		r.Attributes, r.ReplacedAttributes = model.Attributes(u.text()), model.Attributes(u.text())
	}
	r.UnmarkedAt = 0
	if u.byte() != 0 {
		r.UnmarkedAt = u.number()
	}
	if r.Schedule = nil; u.byte() != 0 {
		start := u.at + 2
		u.at = start + int(binary.LittleEndian.Uint16(b[u.at:]))
		buf.schedule, _ = model.ReadSchedule(buf.schedule[:0], b[start:u.at], r.Latest.OccurredAt, nil) // Pack has written it
		r.Schedule = buf.schedule
	}
	var last *model.OrderKey
	for a := range r.Dimensions {
		to := &r.Dimensions[a]
		to.Value = u.text()
		switch u.byte() {
		case packedNoKey:
			to.Key = nil
		case packedSameKey:
			to.Key = last
		default:
			last = &buf.keys[a]
			u.key(last)
			to.Key = last
		}
	}
	r.Repeats, buf.repeats = nil, buf.repeats[:0]
	for range u.size() {
		buf.repeats = append(buf.repeats, u.number())
		r.Repeats = buf.repeats
	}
	timeline := buf.timeline[:0]
	for u.at < len(b) {
		status, first := model.Status(u.byte()), u.number()
		last := first
		if u.byte() != 0 {
			last = u.number()
		}
		timeline = append(timeline, model.StatusTimes{Status: status, First: first, Last: last})
	}
	r.Timeline, buf.timeline = timeline, timeline
	return r
}

type unpacker struct {
	row PackedRow
	at  int
}

func (u *unpacker) key(k *model.OrderKey) {
	k.Status, k.ZeroSequence = model.Status(u.byte()), u.byte() != 0
	k.OccurredAt, k.Sequence, k.Hash, k.EventID = u.number(), u.number(), uint64(u.number()), u.text()
}

func (u *unpacker) byte() byte {
	u.at++
	return u.row[u.at-1]
}

func (u *unpacker) number() int64 {
	u.at += 8
	return int64(binary.LittleEndian.Uint64(u.row[u.at-8 : u.at]))
}

func (u *unpacker) size() uint64 {
	size, n := binary.Uvarint(u.row[u.at:])
	u.at += n
	return size
}

func (u *unpacker) text() string {
	size, n := binary.Uvarint(u.row[u.at:])
	start := u.at + n
	u.at = start + int(size)
	return plaintext.Of(u.row[start:u.at])
}
