package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"deliverystat/counting/closings"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

// Finding is a count that differs from the recount.
type Finding struct {
	Where string // the table or response that has it
	Difference
}

// String returns the finding as one line.
func (f Finding) String() string {
	if closings.Reserved(f.Scope) {
		return f.Where + ": the closing times of deliveries differ from the recount"
	}
	return fmt.Sprintf("%s: %s %s: live %d, recounted %d; closed %d, recounted %d",
		f.Where, cmp.Or(f.Scope, "all"), f.Status, f.Got.Live, f.Want.Live, f.Got.Closed, f.Want.Closed)
}

// Report is the result of a verification.
type Report struct {
	Findings   []Finding
	Deliveries Count // as recounted
	Position   model.Position
	Recounted  string // names what was counted

	// RowsDiffer means that some Findings are between the rows of a partition and a replay of its events.
	RowsDiffer bool

	// Faults describe valid events that never took effect, and sources that do not exist. Like
	// Findings, they fail a verification.
	Faults []string
	// Remedy is what to begin with if there are Faults.
	Remedy Remedy
	// Notes describe rejected events, and what could not be compared.
	Notes []string
	// Undecided means that a response differs from the recount, but newer events may be the cause. Notes has the difference.
	Undecided bool
}

// Remedy is the first step toward the repair of faults. Where several apply, the greatest comes first, because its
// fault may cause the others.
type Remedy uint8

// The remedies.
const (
	NoRemedy     Remedy = iota
	Reconcile           // ended deliveries are live again
	Reread              // a topic retains events that the table lacks
	CheckSources        // a source does not exist, or is not consumed
)

// add adds findings. The time buckets of closed deliveries differ whenever their counts do, so they give
// one finding, and only if nothing else differs.
func (r *Report) add(where string, differences []Difference) {
	counts := slices.DeleteFunc(slices.Clone(differences), func(d Difference) bool { return closings.Reserved(d.Scope) })
	if len(counts) == 0 {
		counts = differences[:min(1, len(differences))]
	}
	for _, d := range counts {
		r.Findings = append(r.Findings, Finding{where, d})
	}
}

// Tables compares the table count-per-status with the rows of latest-delivery,
// and with the input and the sources if fromEvents. It retries while the tables
// cannot be read at one position.
func (s *Source) Tables(ctx context.Context, fromEvents bool) (*Report, error) {
	for attempt := 0; ; attempt++ {
		r, err := s.tables(ctx, attempt, fromEvents)
		if !errors.Is(err, errMissed) || ctx.Err() != nil {
			return r, err
		}
	}
}

func (s *Source) tables(ctx context.Context, attempt int, fromEvents bool) (*Report, error) {
	sources, err := s.sourcesIf(ctx, fromEvents)
	if err != nil {
		return nil, err
	}
	published, err := s.Published(attemptContext(ctx, attempt))
	if err != nil {
		return nil, err
	}
	at := model.Position{Next: make([]int64, len(published.Partitions))}
	for p, known := range published.Partitions {
		at.Next[p] = known.Position
		at.SetExcess(p, known.Excess)
	}
	rows, err := s.recount(attemptContext(ctx, attempt), at, fromEvents)
	if err != nil {
		return nil, err
	}
	for p, known := range published.Partitions {
		if number := known.Settings.Number; number != 0 && number < numberOf(rows.tables[p].Checkpoint) { // changed at this position
			return nil, errMissed
		}
	}
	r := &Report{
		Deliveries: rows.Total().Deliveries(), Position: at,
		Recounted: "rows of " + s.Topics.DeliveryTable,
	}
	r.add("totals of "+s.Topics.CountsTable+" against its contributions", published.CheckTotals())
	r.compare(s, published, rows, rows.tables)
	if fromEvents {
		events, err := s.compareLogs(ctx, rows, sources, r)
		if err != nil {
			return nil, err
		}
		r.Recounted += " and " + s.compared(sources)
		for p, part := range events.Parts {
			differences := Compare(rows.Parts[p], part)
			r.add(fmt.Sprintf("rows of partition %d against its events", p), differences)
			r.RowsDiffer = r.RowsDiffer || len(differences) > 0
		}
		r.compare(s, published, events, rows.tables)
	}
	return r, nil
}

func (s *Source) sourcesIf(ctx context.Context, wanted bool) (*consumed, error) {
	if !wanted {
		return &consumed{}, nil
	}
	return s.consumedSources(ctx)
}

// compared names the logs that a verification has read.
func (s *Source) compared(sources *consumed) string {
	topics := []string{s.Topics.Events}
	for _, p := range sources.parts {
		topics = append(topics, p.topic)
	}
	return "events of " + strings.Join(slices.Compact(topics), ", ")
}

// compare adds the differences between the counts table and a recount.
func (r *Report) compare(s *Source, published *PublishedCounts, recount *Recounted, tables []*table.Snapshot) {
	r.add("totals of "+s.Topics.CountsTable, ComparePublished(published.Totals, recount.Total(), tables...))
	for p, part := range recount.Parts {
		r.add(fmt.Sprintf("contribution of partition %d", p), ComparePublished(published.Parts[int32(p)], part, tables[p]))
	}
}

// Replica is a running replica.
type Replica interface {
	// Counts requests the counts of all deliveries, or by a dimension if by is not "".
	Counts(ctx context.Context, by string) (*Answer, error)
	// String names the replica in findings.
	String() string
}

// Answer is a replica's response at one position.
type Answer struct {
	Counts   Counts
	Position model.Position
	// ClosedSince is its closed_since in Unix nanoseconds, or 0 if it names none.
	ClosedSince int64
}

// Replica compares the responses of a replica with a recount: for all deliveries, and by each
// dimension.
func (s *Source) Replica(ctx context.Context, replica Replica, fromEvents bool) (*Report, error) {
	r := &Report{Recounted: "rows of " + s.Topics.DeliveryTable}
	recount, err := s.compareResponse(ctx, replica, "", r, fromEvents)
	if err != nil {
		return nil, err
	}
	r.Deliveries = recount.Total().Deliveries()
	for _, dimension := range recount.Settings[0].Dimensions {
		if _, err := s.compareResponse(ctx, replica, dimension.String(), r, fromEvents); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// compareResponse compares one response with a recount at its position.
func (s *Source) compareResponse(ctx context.Context, replica Replica, by string, r *Report, fromEvents bool) (*Recounted, error) {
	// The logs are reported on once, not again for each dimension.
	sources, err := s.sourcesIf(ctx, fromEvents && by == "")
	if err != nil {
		return nil, err
	}
	logs := r
	if by != "" {
		logs = &Report{}
	}
	for attempt := 0; ; attempt++ {
		response, err := replica.Counts(ctx, by)
		if err != nil {
			return nil, err
		}
		recount, err := s.recount(attemptContext(ctx, attempt), response.Position, fromEvents)
		if errors.Is(err, errMissed) && ctx.Err() == nil {
			continue
		}
		if err != nil {
			return nil, err
		}
		standing := slices.IndexFunc(recount.tables, func(t *table.Snapshot) bool { return t.Standing })
		if fromEvents {
			if recount, err = s.compareLogs(ctx, recount, sources, logs); err != nil {
				return nil, err
			}
			logs.Recounted = s.compared(sources)
		}
		r.Position = response.Position
		want := recount.closedSince(response.ClosedSince)
		maps.DeleteFunc(want, func(scope string, _ map[string]Count) bool {
			dimension, _, _ := strings.Cut(scope, "=") // "" for all deliveries, like by
			return dimension != by
		})
		var compared Report
		compared.add("response of "+replica.String(), Compare(response.Counts, want))
		if len(compared.Findings) > 0 && standing >= 0 { // the recount may have events that the response lacks
			r.Notes = append(r.Notes, fmt.Sprintf("not compared: %s; %s/%d was truncated, and its position stands still, "+
				"so the difference is real only if it remains while no events arrive", compared.Findings[0], s.Topics.Events, standing))
			r.Undecided = true
			return recount, nil
		}
		r.Findings = append(r.Findings, compared.Findings...)
		return recount, nil
	}
}
