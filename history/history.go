package history

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"fmt"
	"io"
	"iter"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"deliverystat/codecs"
)

// Kept is how long the past is kept: five weeks, so that the last four of each weekday are
// there.
const Kept = 35 * 24 * time.Hour

// History is the counts of the past by minute. It is safe for concurrent use.
//
// A minute takes some hundred bytes, which are much like those of the minute before: so
// whole hours are compressed, and decompressed when they are asked for.
type History struct {
	read atomic.Bool // all of the topic was read once, or there is none

	mu    sync.RWMutex
	hours []*hour // in order
}

// hour has the records of one hour, each as its minute, the length and the bytes.
type hour struct {
	start   int64 // in minutes since 1970
	records []byte
	packed  bool
}

// Read reports whether all that is kept was read since the start. Before, gaps mean nothing.
func (h *History) Read() bool { return h.read.Load() }

// Add takes the next record of the topic. One of a minute that has a record is left out. Times
// may come in any order, so that one from a wrong clock keeps no other record out.
func (h *History) Add(at time.Time, value []byte) error {
	if _, err := codecs.ReadPastCounts(value); err != nil {
		return err
	}
	minute := at.Unix() / 60
	h.mu.Lock()
	defer h.mu.Unlock()
	start := minute - (minute%60+60)%60
	i := sort.Search(len(h.hours), func(i int) bool { return h.hours[i].start >= start })
	if i < len(h.hours) && h.hours[i].start == start {
		h.hours[i] = h.hours[i].with(minute, value)
		return nil
	}
	for j, o := range h.hours {
		if !o.packed {
			h.hours[j] = o.pack()
		}
	}
	h.hours = slices.Insert(h.hours, i, (&hour{start: start}).with(minute, value))
	// It takes both clocks to end the past: either may be ahead.
	oldest := min(minute, time.Now().Unix()/60) - int64(Kept/time.Minute)
	h.hours = slices.DeleteFunc(h.hours, func(o *hour) bool { return o.start+60 <= oldest })
	return nil
}

// with returns the hour with the record of a minute, unless it has one. o stays as it is for
// those who read it.
func (o *hour) with(minute int64, value []byte) *hour {
	next := &hour{start: o.start, records: o.unpacked()}
	var later []byte
	for m, v := range next.all() {
		if m == minute {
			return o
		}
		if m > minute {
			later = appendRecord(later, m-o.start, v)
		}
	}
	if len(later) > 0 {
		next.records = bytes.Clone(next.records[:len(next.records)-len(later)])
	}
	next.records = append(appendRecord(next.records, minute-o.start, value), later...)
	return next
}

func appendRecord(records []byte, minuteOfHour int64, value []byte) []byte {
	records = append(records, byte(minuteOfHour))
	records = binary.AppendUvarint(records, uint64(len(value)))
	return append(records, value...)
}

// unpacked returns the records without compression.
func (o *hour) unpacked() []byte {
	if !o.packed {
		return o.records
	}
	records, err := io.ReadAll(flate.NewReader(bytes.NewReader(o.records)))
	if err != nil {
		panic(fmt.Errorf("decompressing an hour of history: %w", err)) // it was packed here
	}
	return records
}

// pack returns the hour compressed.
func (o *hour) pack() *hour {
	var b bytes.Buffer
	w, err := flate.NewWriter(&b, flate.DefaultCompression)
	if err != nil { // the level is one of those that there are
		panic(err)
	}
	_, _ = w.Write(o.records) // a buffer takes everything
	_ = w.Close()
	return &hour{start: o.start, records: bytes.Clone(b.Bytes()), packed: true}
}

// Range yields for each step from a time on, and before another, the first answer in it, with
// its minute. Steps without an answer are left out. The step is at least a minute.
func (h *History) Range(from, to time.Time, step time.Duration) iter.Seq2[time.Time, *codecs.PastCounts] {
	first, end, width := ceilMinute(from), ceilMinute(to), int64(step/time.Minute)
	return func(yield func(time.Time, *codecs.PastCounts) bool) {
		next := first // the beginning of the next step that may have an answer
		for _, o := range h.between(first, end) {
			if o.start+60 <= next {
				continue
			}
			for minute, value := range o.all() {
				if minute < next || minute >= end {
					continue
				}
				past, err := codecs.ReadPastCounts(value)
				if err != nil { // Add has read it
					panic(err)
				}
				if !yield(time.Unix(minute*60, 0), past) {
					return
				}
				next = minute - (minute-first)%width + width
			}
		}
	}
}

// At returns what was answered in the minute of t, nil if there was no answer.
func (h *History) At(t time.Time) *codecs.PastCounts {
	minute := t.Truncate(time.Minute)
	for _, past := range h.Range(minute, minute.Add(time.Minute), time.Minute) {
		return past
	}
	return nil
}

// between returns the hours that have minutes of [first, end).
func (h *History) between(first, end int64) []*hour {
	h.mu.RLock()
	defer h.mu.RUnlock()
	from := sort.Search(len(h.hours), func(i int) bool { return h.hours[i].start+60 > first })
	to := sort.Search(len(h.hours), func(i int) bool { return h.hours[i].start >= end })
	if from >= to {
		return nil
	}
	return append([]*hour{}, h.hours[from:to]...)
}

// all yields the records of an hour with their minutes.
func (o *hour) all() iter.Seq2[int64, []byte] {
	return func(yield func(int64, []byte) bool) {
		records := o.unpacked()
		for len(records) > 0 {
			minute := o.start + int64(records[0])
			size, n := binary.Uvarint(records[1:])
			value := records[1+n : 1+n+int(size)]
			records = records[1+n+int(size):]
			if !yield(minute, value) {
				return
			}
		}
	}
}

// ceilMinute returns the first minute that begins at t or later.
func ceilMinute(t time.Time) int64 {
	return t.Add(time.Minute-1).Truncate(time.Minute).Unix() / 60
}
