package reread

import (
	"cmp"
	"slices"
	"sort"

	"deliverystat/codecs"
	"deliverystat/internal/health/ledger"
	"deliverystat/internal/health/warnings"
)

// accounts decides what a run settles. It does no I/O.
type accounts struct {
	input string
	rows  []*codecs.Progress       // the checkpoint rows before the run; nil where there is none
	scope func(source string) bool // "" is the input
	logs  map[topicPartition]*logAccount
}

// logAccount is what a run has found in one partition of a source or of the input.
type logAccount struct {
	read        bool
	from        int64        // the first offset that is read
	to          int64        // a source is read to its end
	deadLetters []deadLetter // ordered by offset after sortDeadLetters
	failure     []place      // of the events that are still not counted
}

func (l *logAccount) reads(offset int64) bool { return l.read && l.from <= offset && offset < l.to }

// deadLetter is what a run keeps of a dead letter: which event was rejected, and whether that is settled.
type deadLetter struct {
	place
	timestamp   int64 // of its record, in milliseconds; a recreated topic may have another record at the offset
	reason      codecs.Reason
	ticket      ledger.Ticket // identifies the rejected event in the ledger
	outstanding bool          // the ledger still counts the event as missing
	settled     bool          // an earlier replay or run has settled the event
	reread      bool          // this run has read the event again
}

func (a *accounts) log(at topicPartition) *logAccount {
	if a.logs[at] == nil {
		a.logs[at] = &logAccount{}
	}
	return a.logs[at]
}

// topic returns the topic that the ledger and incidents call source.
func (a *accounts) topic(source string) string { return cmp.Or(source, a.input) }

// addDeadLetter records a dead letter with the text of its ticket. The result is valid until the next call.
func (a *accounts) addDeadLetter(at topicPartition, c deadLetter, ticket string) *deadLetter {
	var valid bool
	c.ticket, valid = ledger.ParseTicket(ticket)
	if valid {
		for _, row := range a.rows {
			if row != nil {
				c.settled = c.settled || ledger.Book(row.Rejected).Settled(c.ticket)
				c.outstanding = c.outstanding || ledger.Book(row.Rejected).Has(c.ticket.Series)
			}
		}
		c.outstanding = c.outstanding && !c.settled
	}
	l := a.log(at)
	l.deadLetters = append(l.deadLetters, c)
	return &l.deadLetters[len(l.deadLetters)-1]
}

func (a *accounts) sortDeadLetters() {
	for _, l := range a.logs {
		slices.SortStableFunc(l.deadLetters, func(a, b deadLetter) int { return cmp.Compare(a.offset, b.offset) })
	}
}

// between returns those of the elements, which are ordered by offset, that are in [from, to).
func between[T interface{ at() int64 }](all []T, from, to int64) []T {
	all = all[sort.Search(len(all), func(i int) bool { return all[i].at() >= from }):]
	return all[:sort.Search(len(all), func(i int) bool { return all[i].at() >= to })]
}

func (p place) at() int64 { return p.offset }

// deadLettersOf returns the dead letters of a record, without those of another record at that offset.
func (l *logAccount) deadLettersOf(offset, timestamp int64) (found []*deadLetter) {
	all := between(l.deadLetters, offset, offset+1)
	for i := range all {
		if all[i].timestamp == timestamp {
			found = append(found, &all[i])
		}
	}
	return found
}

// unread reports whether any dead letter waits for a record that the topic turned out to lack.
func (a *accounts) unread() bool {
	for _, l := range a.logs {
		isUnread := func(c deadLetter) bool { return l.reads(c.offset) && !c.reread && !c.settled }
		if slices.ContainsFunc(l.deadLetters, isUnread) {
			return true
		}
	}
	return false
}

// fail records an event that is still not counted.
func (a *accounts) fail(o origin) {
	l := a.log(o.topicPartition)
	l.failure = append(l.failure, o.place)
}

// repaired reports whether the event of a dead letter is counted or ignored now.
func (l *logAccount) repaired(c *deadLetter) bool {
	return c.settled || c.reread && !slices.ContainsFunc(between(l.failure, c.offset, c.offset+1), c.overlaps)
}

// Balance counts the events that the ledger and the incidents know to be missing.
type Balance struct {
	Rejected int64
	Skipped  int64 // an upper bound, like the count of the incidents
}

// settlement is the outcome of a run.
type settlement struct {
	reports       []codecs.Report // by partition of the input
	settled, left Balance
}

// settle is called once, after all events are processed.
func (a *accounts) settle() settlement {
	for _, l := range a.logs {
		slices.SortFunc(l.failure, func(a, b place) int { return cmp.Compare(a.offset, b.offset) })
	}
	s := settlement{reports: make([]codecs.Report, len(a.rows))}
	for p, row := range a.rows {
		if row == nil {
			continue
		}
		after, report := ledger.Book(ledger.Book(row.Rejected).Clone()), ledger.Book{}
		a.settleSeries(row.Rejected, func(series *codecs.Series) {
			after.Merge(series)
			report.Merge(series)
		})
		left := a.outstanding(after)
		s.reports[p].Series = report
		s.left.Rejected += left
		s.settled.Rejected += a.outstanding(row.Rejected) - left
		for i := range row.Incidents {
			a.repair(&row.Incidents[i], &s, &s.reports[p])
		}
	}
	s.left.Rejected = max(0, s.left.Rejected) // a settlement outlives the series that it settles
	return s
}

func (a *accounts) outstanding(book ledger.Book) (n int64) {
	for _, b := range book.Balances() {
		if a.scope(b.Source) {
			n += b.Count
		}
	}
	return n
}

// settleSeries calls settle with the settlements for the book of one partition.
func (a *accounts) settleSeries(book ledger.Book, settle func(series *codecs.Series)) {
	rejectedHere := map[uint64]bool{}
	for _, series := range book {
		rejectedHere[series.ID] = series.Count > 0
		// A series that was read again without a failure is settled whole. That needs no dead letters, which may
		// have expired.
		l := a.log(topicPartition{series.Source, series.Partition})
		readAgain := series.InSource && series.Count > 0 && l.reads(series.First)
		hasFailure := len(between(l.failure, series.First, series.Last+1)) > 0
		if readAgain && !hasFailure && !a.replaced(series.Source, series.Partition) {
			all := ledger.Last(&series, series.Partition).Settlement(0)
			all.Settled[0].From = 0
			settle(&all)
		}
	}
	for _, l := range a.logs {
		for i := range l.deadLetters {
			if c := &l.deadLetters[i]; c.outstanding && rejectedHere[c.ticket.Series] && l.repaired(c) {
				settle(new(c.ticket.Settlement(0)))
			}
		}
	}
}

// replaced reports whether recorded offsets may be those of a former topic.
func (a *accounts) replaced(source string, partition int32) bool {
	return a.incident(codecs.CauseTopicReplaced, source, partition) != nil
}

func (a *accounts) incident(cause codecs.Cause, source string, partition int32) *codecs.Incident {
	for _, row := range a.rows {
		for i := 0; row != nil && i < len(row.Incidents); i++ {
			if in := &row.Incidents[i]; in.Cause == cause && in.Source == source && in.Partition == partition {
				return in
			}
		}
	}
	return nil
}

// repair adds what the run has done about an incident to s and to the report for its partition.
func (a *accounts) repair(in *codecs.Incident, s *settlement, report *codecs.Report) {
	if !a.scope(in.Source) {
		return
	}
	l := a.log(topicPartition{a.topic(in.Source), in.Partition})
	r := wholeRepair(in)
	switch warnings.CauseOf(in).Repair {
	case warnings.RereadOffsets:
		l.repairSkipped(&r)
		// Recreating a topic ends the offset resets before it, but not the lost transactions.
		if in.Cause == codecs.CauseTransactionLost && a.replaced(in.Source, in.Partition) {
			r.Left, r.FirstLeft = in.Count, in.From
		}
		left := min(r.Left, in.Count)
		s.left.Skipped, s.settled.Skipped = s.left.Skipped+left, s.settled.Skipped+in.Count-left
	case warnings.RereadMisplaced: // their events are in the ledger too
		l.repairMisplaced(&r, in.Count)
	default:
		return
	}
	if r.Left < in.Count {
		report.Repairs = append(report.Repairs, r)
	}
}

// wholeRepair returns the repair that leaves nothing of an incident.
func wholeRepair(in *codecs.Incident) codecs.Repair {
	return codecs.Repair{
		Cause: in.Cause, Source: in.Source, Partition: in.Partition, From: in.From, To: in.To, FirstLeft: in.To,
	}
}

func leave(r *codecs.Repair, offset, n int64) {
	r.Left, r.FirstLeft = r.Left+n, min(r.FirstLeft, offset)
}

// repairSkipped leaves the offsets that were not read, and the records that are neither counted nor
// outstanding in the ledger.
func (l *logAccount) repairSkipped(r *codecs.Repair) {
	from := r.To
	if l.read {
		from = min(max(l.from, r.From), r.To)
	}
	if from > r.From {
		leave(r, r.From, from-r.From)
	}
	last := int64(-1)
	for _, p := range between(l.failure, from, r.To) {
		isOutstanding := func(c deadLetter) bool { return c.outstanding && c.overlaps(p) }
		if p.offset != last && !slices.ContainsFunc(between(l.deadLetters, p.offset, p.offset+1), isOutstanding) {
			leave(r, p.offset, 1)
			last = p.offset
		}
	}
}

// repairMisplaced leaves the dead letters that are not repaired, or all count records if dead letters are missing.
func (l *logAccount) repairMisplaced(r *codecs.Repair, count int64) {
	var found int64
	first := r.From == 0 // the incidents of older releases begin there
	deadLetters := between(l.deadLetters, r.From, r.To)
	for i := range deadLetters {
		if c := &deadLetters[i]; codecs.Cause(c.reason) == r.Cause {
			found++
			first = first || c.offset == r.From
			if !l.repaired(c) {
				leave(r, c.offset, 1)
			}
		}
	}
	if found < count || !first {
		r.Left, r.FirstLeft = count, r.From
	}
}
