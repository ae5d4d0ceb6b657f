package reread

import (
	"cmp"
	"slices"
	"sort"

	"deliverystat/health/ledger"
	"deliverystat/health/warnings"
	"deliverystat/model"
)

// accounts decides which missing events a run has made up for. Two kinds of records in the table's checkpoint rows
// track such events: the ledger counts rejected events, and incidents describe ranges of offsets, such as skipped
// records. A run settles a rejected event, or repairs an incident, once the events are counted or ignored. accounts
// does no I/O.
type accounts struct {
	input string
	rows  []*model.CheckpointRow   // the checkpoint rows before the run; nil where there is none
	scope func(source string) bool // whether the run covers a source; "" is the input
	logs  map[topicPartition]*logAccount
	whole bool // the run reads all that the topics retain
}

// logAccount is what a run has found in one partition of a source or of the input.
type logAccount struct {
	read        bool
	from        int64        // the first offset that is read
	to          int64        // the offset after the last one to read; math.MaxInt64 to read to the end
	deadLetters []deadLetter // ordered by offset after sortDeadLetters
	failure     []place      // the places of the events that are still not counted

	hasStaleSummary bool // of the input: a summary of the partition lacks something that the run could not restore
}

func (l *logAccount) reads(offset int64) bool { return l.read && l.from <= offset && offset < l.to }

// deadLetter is what a run keeps of a dead letter: which event was rejected, and whether that event is settled.
type deadLetter struct {
	place
	timestamp   int64 // of the rejected record, in milliseconds; a recreated topic may reuse the offset
	reason      model.Reason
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

// addDeadLetter records a dead letter. ticket is the text that identifies the rejected event in the ledger. The
// returned pointer is valid until the next call.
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

// between returns the elements whose offsets are in [from, to). all must be ordered by offset.
func between[T interface{ at() int64 }](all []T, from, to int64) []T {
	all = all[sort.Search(len(all), func(i int) bool { return all[i].at() >= from }):]
	return all[:sort.Search(len(all), func(i int) bool { return all[i].at() >= to })]
}

func (p place) at() int64 { return p.offset }

// deadLettersOf returns the dead letters of a record. The timestamp must match too, because a recreated topic may have
// another record at the same offset.
func (l *logAccount) deadLettersOf(offset, timestamp int64) (found []*deadLetter) {
	all := between(l.deadLetters, offset, offset+1)
	for i := range all {
		if all[i].timestamp == timestamp {
			found = append(found, &all[i])
		}
	}
	return found
}

// unread reports whether an unsettled dead letter belongs to an offset that the run has read without finding the
// record. Compaction or the recreation of the topic has then removed the record.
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
	Rejected int64 `json:"rejected"`
	Skipped  int64 `json:"skipped"` // an upper bound, like the count of the incidents
}

// settlement is the outcome of a run.
type settlement struct {
	reports       []model.Report // by partition of the input
	settled, left Balance
	warnings      []string // the types of the warnings that the remaining events can cause
}

// settle is called once, after all events are processed.
func (a *accounts) settle() settlement {
	for _, l := range a.logs {
		slices.SortFunc(l.failure, func(a, b place) int { return cmp.Compare(a.offset, b.offset) })
	}
	s := settlement{reports: make([]model.Report, len(a.rows))}
	for p, row := range a.rows {
		if row == nil {
			continue
		}
		after, report := ledger.Book(ledger.Book(row.Rejected).Clone()), ledger.Book{}
		a.settleSeries(row.Rejected, func(series *model.Series) {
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
	s.left.Rejected = max(0, s.left.Rejected) // a settlement can remain after its rejected events have expired
	if s.left.Rejected > 0 {
		s.warnings = append(s.warnings, warnings.EventsRefused)
	}
	slices.Sort(s.warnings)
	s.warnings = slices.Compact(s.warnings)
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

// settleSeries calls settle with each settlement for book, which is the ledger of one input partition. A series is the
// rejected events of one partition, reason and day.
func (a *accounts) settleSeries(book ledger.Book, settle func(series *model.Series)) {
	rejectedHere := map[uint64]bool{}
	for _, series := range book {
		rejectedHere[series.ID] = series.Count > 0
		// If all records of a series were read again without a failure, the whole series is settled. That works without
		// the dead letters, which may have expired.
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

// replaced reports whether a topic was recreated or truncated. The recorded offsets may then belong to other records.
func (a *accounts) replaced(source string, partition int32) bool {
	return a.incident(model.CauseTopicReplaced, source, partition) != nil
}

func (a *accounts) incident(cause model.Cause, source string, partition int32) *model.Incident {
	for _, row := range a.rows {
		for i := 0; row != nil && i < len(row.Incidents); i++ {
			if in := &row.Incidents[i]; in.Cause == cause && in.Source == source && in.Partition == partition {
				return in
			}
		}
	}
	return nil
}

// repair adds what the run has repaired of an incident to the totals in s, and to the report for the incident's
// partition.
func (a *accounts) repair(in *model.Incident, s *settlement, report *model.Report) {
	if !a.scope(in.Source) {
		return
	}
	l := a.log(topicPartition{a.topic(in.Source), in.Partition})
	r := wholeRepair(in)
	switch warnings.CauseOf(in).Repair {
	case warnings.RereadOffsets:
		l.repairSkipped(&r)
		// After a topic was recreated, the offsets of a lost transaction may belong to the former topic, so nothing
		// counts as repaired. Offset resets need no such check, because the recreation ends the earlier resets.
		if in.Cause == model.CauseTransactionLost && a.replaced(in.Source, in.Partition) {
			r.Left, r.FirstLeft = in.Count, in.From
		}
		left := min(r.Left, in.Count)
		s.left.Skipped, s.settled.Skipped = s.left.Skipped+left, s.settled.Skipped+in.Count-left
	case warnings.RereadMisplaced: // not added to the totals, because the ledger counts these events too
		l.repairMisplaced(&r, in.Count)
	case warnings.RereadSummaries:
		if !a.whole || !l.reads(in.From) || l.hasStaleSummary {
			r.Left, r.FirstLeft = in.Count, in.From
		}
	default:
		return
	}
	if r.Left > 0 {
		s.warnings = append(s.warnings, warnings.CauseOf(in).Type)
	}
	if r.Left < in.Count {
		report.Repairs = append(report.Repairs, r)
	}
}

// wholeRepair returns a repair that covers all records of an incident.
func wholeRepair(in *model.Incident) model.Repair {
	return model.Repair{
		Cause: in.Cause, Source: in.Source, Partition: in.Partition, From: in.From, To: in.To, FirstLeft: in.To,
	}
}

func leave(r *model.Repair, offset, n int64) {
	r.Left, r.FirstLeft = r.Left+n, min(r.FirstLeft, offset)
}

// repairSkipped adds to r.Left the skipped offsets that are still not repaired. An offset is not repaired if the run
// has not read the offset. A record that was read but not counted is not repaired either, unless the ledger already
// tracks the record as a rejected event.
func (l *logAccount) repairSkipped(r *model.Repair) {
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

// repairMisplaced adds to r.Left the dead letters of an incident that are still not repaired. count is the number of
// records in the incident. If some dead letters are missing, their records cannot be checked, so all records are left.
func (l *logAccount) repairMisplaced(r *model.Repair, count int64) {
	var found int64
	first := r.From == 0 // a stored incident may have 0 instead of the first offset
	deadLetters := between(l.deadLetters, r.From, r.To)
	for i := range deadLetters {
		if c := &deadLetters[i]; model.Cause(c.reason) == r.Cause {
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
