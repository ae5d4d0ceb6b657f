package model

import (
	"encoding/binary"
	"errors"
	"slices"
)

// History is a list of the events of one delivery ID, with the dimensions that they carried. Of each
// event, only the event time, the status and the sequence are stored.
type History struct {
	Events     []OrderKey
	Dimensions []CarriedDimension

	Schedule    Schedule    // in a row, only that of earlier deliveries
	Corrections Corrections // those of an ending, or those of a row together with the ones that it does not show

	Reports    []EventReport
	UnmarkedAt int64 // as in [Row]

	// OverruledName is the name that was sent with the event of the index Overruled. That is the last event, if it is
	// unlisted and overruled. The name cannot be stored for the index 0.
	OverruledName string
	Overruled     int

	// The remaining fields are set only in an ending.

	Attributes Attributes // a name can occur several times
	Complete   bool       // it has Details; up to release 0.12.0, an ending lacks those, and some events and values
	Details    EndingDetails
}

// EndingDetails are the fields of a [Row] that its events do not determine.
type EndingDetails struct {
	RawStatus string
	Withheld  bool

	ThinnedUntil, PartialUntil, ForgottenUntil, RememberedFrom int64
}

// EventReport is the [Event.ReportedAt] of one of [History.Events].
type EventReport struct {
	Event int // an index
	At    int64
	In    uint16 // as [Event.ReportedIn]
}

// CarriedDimension is the value of a dimension in one of [History.Events].
type CarriedDimension struct {
	Dimension Dimension
	Event     int // an index
	Value     string
}

// A history is not a Protobuf message, because there is one in each of many million endings: tags,
// lengths and whole checksums would double its size. deliverystat.proto describes the format.
const (
	historyVersion = 1 << 4 // the upper half of the first byte
	historyWide    = 1 << 2 // status codes have four bytes instead of two
	historyUnit    = 3      // mask of the index in historyUnits
	dimensionBits  = 3

	// In place of a dimension.
	historyReport      = 4
	historyUnmarked    = 5 // followed by the attributes; of two such entries, the first has the EndingDetails
	historyName        = 5 // with any event but the first, where earlier releases skip it
	historySchedule    = 6
	historyCorrections = 7
)

var (
	historyUnits = [...]int64{1e9, 1e6, 1e3, 1} //nolint:gochecknoglobals // a constant: nanoseconds per unit of time
	errHistory   = errors.New("the event history is truncated, or has an unknown format")
)

// AppendHistory appends the bytes of h, which has at least one event.
func (l *Lifecycle) AppendHistory(b []byte, h *History) []byte {
	unit := 0
	for i := range h.Events {
		for h.Events[i].OccurredAt%historyUnits[unit] != 0 {
			unit++
		}
	}
	header := historyVersion | byte(unit)
	if l.wideCodes {
		header |= historyWide
	}
	b = binary.AppendUvarint(append(b, header), uint64(len(h.Events)))
	var previous int64
	for i := range h.Events {
		e := &h.Events[i]
		code := l.checksums[e.Status] << 1
		if e.Sequenced() {
			code |= 1
		}
		if b = binary.LittleEndian.AppendUint32(b, code); !l.wideCodes {
			b = b[:len(b)-2]
		}
		b, previous = binary.AppendVarint(b, (e.OccurredAt-previous)/historyUnits[unit]), e.OccurredAt
		if e.Sequenced() {
			b = binary.AppendVarint(b, e.Sequence)
		}
	}
	for _, a := range h.Dimensions {
		b = binary.AppendUvarint(b, uint64(a.Event)<<dimensionBits|uint64(a.Dimension))
		b = append(binary.AppendUvarint(b, uint64(len(a.Value))), a.Value...)
	}
	for _, r := range h.Reports {
		b = appendHistoryNumbers(b, uint64(r.Event)<<dimensionBits|historyReport, r.At-h.Events[r.Event].OccurredAt, int64(r.In))
	}
	if h.OverruledName != "" && h.Overruled > 0 {
		b = binary.AppendUvarint(b, uint64(h.Overruled)<<dimensionBits|historyName)
		b = append(binary.AppendUvarint(b, uint64(len(h.OverruledName))), h.OverruledName...)
	}
	if h.Complete {
		b = h.Details.appendTo(b)
	}
	if h.UnmarkedAt != 0 || h.Attributes != "" || h.Complete {
		unmarked := binary.AppendVarint(make([]byte, 0, binary.MaxVarintLen64), h.UnmarkedAt-h.Events[0].OccurredAt)
		b = binary.AppendUvarint(append(b, historyUnmarked), uint64(len(unmarked)+len(h.Attributes)))
		b = append(append(b, unmarked...), h.Attributes...)
	}
	if len(h.Schedule) > 0 {
		var buffer [64]byte
		schedule := AppendSchedule(buffer[:0], h.Schedule, h.Events[0].OccurredAt, l)
		b = append(binary.AppendUvarint(append(b, historySchedule), uint64(len(schedule))), schedule...)
	}
	if h.Corrections != "" {
		b = append(binary.AppendUvarint(append(b, historyCorrections), uint64(len(h.Corrections))), h.Corrections...)
	}
	return b
}

// appendTo appends d as an entry that release 0.12.0 skips, because another one with its place follows. No other place is
// free. When that release reduces the ending, it drops the entry, so the ending is no longer taken for a complete one.
func (d *EndingDetails) appendTo(b []byte) []byte {
	if *d == (EndingDetails{}) { // the usual case
		return append(b, historyUnmarked, 0)
	}
	var withheld int64
	if d.Withheld {
		withheld = 1
	}
	numbers := make([]byte, 0, 5*binary.MaxVarintLen64)
	for _, n := range [...]int64{withheld, d.ThinnedUntil, d.PartialUntil, d.ForgottenUntil, d.RememberedFrom} {
		numbers = binary.AppendVarint(numbers, n)
	}
	b = binary.AppendUvarint(append(b, historyUnmarked), uint64(len(numbers)+len(d.RawStatus)))
	return append(append(b, numbers...), d.RawStatus...)
}

func readEndingDetails(value string) (d EndingDetails) {
	r := historyReader{rest: value}
	d.Withheld = r.varint() != 0
	d.ThinnedUntil, d.PartialUntil, d.ForgottenUntil, d.RememberedFrom = r.varint(), r.varint(), r.varint(), r.varint()
	d.RawStatus = r.rest
	return d
}

// appendHistoryNumbers appends some numbers in the form of a dimension.
func appendHistoryNumbers(b []byte, place uint64, numbers ...int64) []byte {
	value := make([]byte, 0, 2*binary.MaxVarintLen64)
	for _, n := range numbers {
		value = binary.AppendVarint(value, n)
	}
	return append(append(binary.AppendUvarint(b, place), byte(len(value))), value...)
}

// ReadHistory decodes b into the memory of h. Its strings point into b. A status that the lifecycle
// no longer has becomes UNKNOWN.
func (l *Lifecycle) ReadHistory(b string, h *History) error {
	h.Events, h.Dimensions, h.Schedule, h.Corrections = h.Events[:0], h.Dimensions[:0], h.Schedule[:0], ""
	h.Reports, h.UnmarkedAt, h.Attributes, h.Complete, h.Details = h.Reports[:0], 0, "", false, EndingDetails{}
	h.OverruledName, h.Overruled = "", 0
	r := historyReader{rest: b}
	header := r.fixed(1)
	n := r.uvarint()
	if header&^(historyWide|historyUnit) != historyVersion || n == 0 || n > uint64(len(b)) {
		return errHistory
	}
	codeBytes, mask := 2, uint32(narrowMask)
	if header&historyWide != 0 {
		codeBytes, mask = 4, wideMask
	}
	h.Events = slices.Grow(h.Events, int(n))
	var at int64
	for range n {
		code := r.fixed(codeBytes)
		at += r.varint() * historyUnits[header&historyUnit]
		e := OrderKey{OccurredAt: at, Status: l.withChecksumBits(code>>1, mask)}
		if code&1 == 1 {
			e.Sequence = r.varint()
			e.ZeroSequence = e.Sequence == 0
		}
		h.Events = append(h.Events, e)
	}
	firstUnmarked, hasUnmarked := "", false
	for r.rest != "" {
		place := r.uvarint()
		value := r.text(r.uvarint())
		if place>>dimensionBits >= n {
			return errHistory
		}
		switch a, event := Dimension(place&(1<<dimensionBits-1)), int(place>>dimensionBits); {
		case place == historyCorrections:
			h.Corrections = Corrections(value)
		case place == historySchedule:
			var err error
			if h.Schedule, err = ReadSchedule(h.Schedule, []byte(value), h.Events[0].OccurredAt, l); err != nil {
				return err
			}
		case place == historyUnmarked:
			if hasUnmarked {
				h.Complete, h.Details = true, readEndingDetails(firstUnmarked)
			}
			firstUnmarked, hasUnmarked = value, true
			parts := historyReader{rest: value}
			h.UnmarkedAt = h.Events[0].OccurredAt + parts.varint()
			h.Attributes = Attributes(parts.rest)
		case a == historyName:
			h.OverruledName, h.Overruled = value, event
		case a == historyReport:
			numbers := historyReader{rest: value}
			h.Reports = append(h.Reports, EventReport{event, h.Events[event].OccurredAt + numbers.varint(), uint16(numbers.varint())})
		case a < NumDimensions: // else of a newer release
			h.Dimensions = append(h.Dimensions, CarriedDimension{a, event, value})
		}
	}
	if _, err := h.Corrections.Read(); r.failed || err != nil {
		return errHistory
	}
	return nil
}

// The bits of a status checksum that fit in a code.
const narrowMask, wideMask = 1<<15 - 1, 1<<31 - 1

// needsWideCodes reports whether two checksums are equal in the bits of a short code.
func needsWideCodes(checksums []uint32) bool {
	for i, sum := range checksums {
		if slices.ContainsFunc(checksums[:i], func(other uint32) bool { return (sum^other)&narrowMask == 0 }) {
			return true
		}
	}
	return false
}

// historyReader returns zeros after an error.
type historyReader struct {
	rest   string
	failed bool
}

func (r *historyReader) text(n uint64) (s string) {
	if n > uint64(len(r.rest)) {
		r.rest, r.failed = "", true
		return ""
	}
	s, r.rest = r.rest[:n], r.rest[n:]
	return s
}

func (r *historyReader) fixed(size int) uint32 {
	var b [4]byte
	copy(b[:], r.text(uint64(size)))
	return binary.LittleEndian.Uint32(b[:])
}

func (r *historyReader) uvarint() uint64 {
	var b [binary.MaxVarintLen64]byte
	v, n := binary.Uvarint(b[:copy(b[:], r.rest)])
	if n <= 0 {
		r.rest, r.failed = "", true
		return 0
	}
	r.rest = r.rest[n:]
	return v
}

func (r *historyReader) varint() int64 {
	v := r.uvarint()
	return int64(v>>1) ^ -int64(v&1)
}
