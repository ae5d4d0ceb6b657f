package republish

import (
	"maps"
	"slices"
	"time"

	"deliverystat/codecs/stored"
	"deliverystat/counting"
	"deliverystat/health/ledger"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/processors/monitor"
	"deliverystat/processors/records"
)

// accounts collects the reports of one source partition. It has no table, so each assignment
// begins new series.
type accounts struct {
	log     string // for ledger.Book.Reject
	clock   records.Clock
	open    ledger.Book           // the series of this assignment
	changed map[int32]ledger.Book // since the last report, by the source partition that rejected the events
	meter   ledger.Meter

	incidents []model.Incident // since the last report

	// Ignored records matter only if a filter matches nothing, so they are reported sparingly.
	ignored         int64 // during this assignment
	ignoredReported int64 // the record time of the last one that made a report due
	ignoredDue      bool

	replayed *ledger.Ticket // of the current record, until its first event has used it
}

// ignoredReportEvery is in milliseconds of record time.
const ignoredReportEvery = int64(5 * time.Minute / time.Millisecond)

// account records one event of a record, and returns the ticket for its dead letter, if that needs one.
func (n *State) account(r *kafka.Record, v counting.Verdict) *ledger.Ticket {
	a, source, at := &n.accounts, n.cfg.Source, n.accounts.clock.Millis(n.current.in.Record.Timestamp, n.cfg.Now)
	in, replayed := &n.current.in, a.replayed != nil
	if found, ok := in.Incident(r, source, n.cfg.Now); ok && !replayed {
		a.incidents = monitor.Merge(a.incidents, found)
	}
	if ticket := a.replayed; replayed {
		if a.replayed = nil; v.Reason != "" {
			return nil // it is still outstanding
		}
		a.change(new(ticket.Settlement(at)))
	}
	if v.Result != counting.Ignored {
		a.meter.Event(source, at, in.ForLedger(&v, replayed, n.cfg.Decoder))
	} else if r.Value != nil && n.cfg.Decoder.Filters() {
		// The warning events_ignored about a source therefore needs a filter (only or except) in the profile.
		a.meter.Ignored(source, at)
		if a.ignored++; a.ignored <= 3 || at-a.ignoredReported >= ignoredReportEvery {
			a.ignoredDue, a.ignoredReported = true, at
		}
	}
	if v.Reason == "" {
		return nil
	}
	series, ticket := in.Reject(&a.open, &model.Series{
		Source: source, Reason: v.Reason,
		Day: ledger.Day(at), InSource: true, Partition: n.partition, First: r.Offset, At: at,
	}, a.log, n.partition)
	a.change(series)
	return ticket
}

func (a *accounts) change(s *model.Series) {
	if a.changed == nil {
		a.changed = map[int32]ledger.Book{}
	}
	book := a.changed[s.Partition]
	book.Merge(s)
	a.changed[s.Partition] = book
}

// sourceReport is a report for the input partition that keeps the book of a source partition.
type sourceReport struct {
	partition int32
	model.Report
	checkpoint *model.SourceCheckpoint // covers the events of its series; may be nil
}

// addReports gives the running epoch what has to be reported. The activity goes with the last event,
// unless events were rejected: their number and their balance must arrive together.
func (n *State) addReports() {
	a, ep := &n.accounts, n.running
	_, own := a.changed[n.partition]
	if own = own || len(a.incidents) > 0; own || len(ep.events) == 0 && a.ignoredDue {
		report := sourceReport{partition: n.partition, Report: model.Report{
			Activity: a.meter.Take(), Series: a.changed[n.partition], SourcesHash: n.cfg.SourcesHash,
		}}
		if own {
			report.checkpoint = n.linkedCheckpoint()
			report.checkpoint.Incidents, a.incidents = a.incidents, nil
		}
		ep.reports = append(ep.reports, report)
		delete(a.changed, n.partition)
	} else if len(ep.events) > 0 {
		ep.activity = &model.Report{Activity: a.meter.Take(), SourcesHash: n.cfg.SourcesHash}
	}
	for _, partition := range slices.Sorted(maps.Keys(a.changed)) {
		ep.reports = append(ep.reports, sourceReport{partition: partition, Report: model.Report{Series: a.changed[partition]}})
	}
	a.changed, a.ignoredDue = nil, false
}

func reportHeader(r *model.Report) kafka.Header {
	return kafka.Header{Key: []byte(records.HeaderSourceReport), Value: stored.AppendReport(nil, r)}
}
