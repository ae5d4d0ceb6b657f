package monitor

import (
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/health/feed"
	"deliverystat/health/ledger"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors/records"
)

// otherHashAge is for how long a report with other sources or profiles shows that they are in use.
const otherHashAge = 5 * time.Minute

// accounts is the part of the ledger that one partition of latest-delivery keeps: the events that it
// has rejected itself, and those of the source partitions that report to it.
type accounts struct {
	book   ledger.Book
	meter  ledger.Meter
	clock  records.Clock
	log    string // for ledger.Book.Reject; a rebuild gives the same tickets
	source string // of the last change, which saves an allocation for each

	// A processor that owns no partition of the input shows only in its reports.
	otherHash   uint64
	otherHashAt time.Time
}

// account records a record that was just processed, and returns the ticket for its dead letter, if that
// needs one. first is false if the record has been processed before, as after a rewind.
func (m *Monitor) account(r *kafka.Record, in *records.Decoded, v *counting.Verdict, change feed.Change, first bool) *ledger.Ticket {
	a, at := &m.accounts, m.accounts.clock.Millis(in.Record.Timestamp, m.cfg.Now)
	source, republished := sourceOf(r)
	ticket, replayed := records.TicketOf(r)
	if replayed && !ticket.InSource {
		if v.Reason != "" {
			return nil // it is still outstanding
		}
		// An event with a wrong key or partition is replayed to another partition.
		if a.book.Has(ticket.Series) || ticket.Partition != r.Partition && !republished {
			a.book.Merge(new(ticket.Settlement(max(at, ledger.Millis(m.cfg.Stream.Time)))))
		}
	}
	if !first || records.IsReread(r) {
		return nil
	}
	switch {
	case v.Result == counting.Ignored && r.Value != nil:
		a.meter.Ignored("", at)
	case v.Result == counting.Ignored, v.Reason == "" && in.Decoded.Outcome != input.IsEvent: // a replacement is no new traffic
	case !republished:
		e := in.ForLedger(v, replayed, m.cfg.Decoder)
		a.meter.Event("", at, e)
		m.noteScheduled("", e.Scheduled)
	case v.Reason != "":
		a.meter.Rejected(string(source), at, v.Reason, replayed)
	}
	if v.Reason == "" {
		if e := &in.Decoded.Event; change != (feed.Change{}) && (e.Correction == nil || e.Correction.FromStream()) && !replayed {
			if a.source != string(source) {
				a.source = string(source)
			}
			a.meter.Changed(a.source, at, e, change)
			m.noteScheduled(a.source, e.StartsAt != 0)
		}
		return nil
	}
	_, outstanding := in.Reject(&a.book, &model.Series{
		Source: string(source), Reason: v.Reason, Day: ledger.Day(at),
		Partition: kafka.Hasher(m.cfg.Settings.KeyPartitioner).Partition(r.Key, m.cfg.Assignment.Partitions),
		First:     r.Offset, At: max(at, ledger.Millis(m.cfg.Stream.Time)),
	}, a.log, r.Partition)
	return outstanding
}

// maxScheduled bounds the names that other producers of the input can make a checkpoint row hold.
const maxScheduled = 16 << 10

// noteScheduled records that a topic has start times, if it has.
func (m *Monitor) noteScheduled(source string, has bool) {
	if has && !m.isScheduled(source) && len(m.scheduled) < maxScheduled {
		m.scheduled += source + ","
	}
}

func (m *Monitor) isScheduled(source string) bool {
	for rest := m.scheduled; rest != ""; {
		var name string
		if name, rest, _ = strings.Cut(rest, ","); name == source {
			return true
		}
	}
	return false
}

// readReport applies the report that a record carries, if any.
func (m *Monitor) readReport(r *kafka.Record) {
	var report *model.Report
	for _, h := range r.Headers {
		if string(h.Key) == records.HeaderSourceReport {
			report, _ = stored.ReadReport(h.Value) // an invalid one is from another producer, and no record may stop the stream
		}
	}
	if report == nil {
		return
	}
	a := &m.accounts
	for i := range report.Activity {
		// The input counts its own events, but reread may name the last one.
		if in := &report.Activity[i]; (validSource(in.Source) || in.Source == "" && in.Events == 0) && validReasons(in.Rejected...) {
			a.meter.Add(in)
			m.noteScheduled(in.Source, in.Traffic.Scheduled)
		}
	}
	for i := range report.Series {
		s := &report.Series[i]
		// A producer's timestamps may be far behind, and must not make its events expire at once.
		s.At = max(s.At, ledger.Millis(m.cfg.Stream.Time))
		if s.Count > 0 && validSource(s.Source) && validReasons(model.ReasonCount{Reason: s.Reason}) || a.book.Has(s.ID) {
			a.book.Merge(s)
		}
	}
	for i := range report.Repairs {
		m.incidents.repair(&report.Repairs[i])
	}
	if report.SourcesHash != 0 && report.SourcesHash != m.cfg.SourcesHash {
		a.otherHash, a.otherHashAt = report.SourcesHash, r.Timestamp
	}
}

// ExpireOtherHash reports whether the hash of another processor has just become too old.
func (m *Monitor) ExpireOtherHash(now time.Time) bool {
	a := &m.accounts
	expired := a.otherHash != 0 && now.Sub(a.otherHashAt) > otherHashAge
	if expired {
		a.otherHash = 0
	}
	return expired
}

// sourceOf returns the source from which a record of the input was republished.
func sourceOf(r *kafka.Record) (source []byte, ok bool) {
	if len(r.Headers) == 0 || string(r.Headers[0].Key) != records.HeaderSourceTopic || !validSource(r.Headers[0].Value) {
		return nil, false
	}
	return r.Headers[0].Value, true
}

// SenderOf returns the mark of the source that has sent a record of the input. An operator's repair has none, because
// it says nothing about the source's present events.
func SenderOf(r *kafka.Record) model.SourceMark {
	source, republished := sourceOf(r)
	if !republished || records.IsReread(r) {
		return 0
	}
	if _, replayed := records.TicketOf(r); replayed {
		return 0
	}
	return model.MarkOf(source)
}

// validSource reports whether Kafka allows a topic name. Any producer of the input can write headers,
// and the names become metric labels.
func validSource[T string | []byte](topic T) bool {
	for i := range len(topic) {
		if c := topic[i]; (c|0x20 < 'a' || c|0x20 > 'z') && (c < '0' || c > '9') && c != '.' && c != '_' && c != '-' {
			return false
		}
	}
	return len(topic) > 0 && len(topic) <= 249
}

func validReasons(counts ...model.ReasonCount) bool {
	return !slices.ContainsFunc(counts, func(c model.ReasonCount) bool { return !slices.Contains(model.Reasons(), c.Reason) })
}
