package reconcile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/corrections"
	"deliverystat/codecs"
	"deliverystat/processors"
)

// Report is the result of a run. Its counts are from before any correction.
type Report struct {
	AsOf     string `json:"as_of"`
	Position string `json:"position"`
	Applied  bool   `json:"applied"`

	Counts      []Count `json:"counts"`
	Equal       int     `json:"equal"`
	Moved       int     `json:"moved"`
	TooRecent   int     `json:"too_recent"`
	NotCompared int     `json:"not_compared"` // rows of deliveries that ended too long ago for the table to know
	KeptLive    int     `json:"kept_live"`    // equal deliveries that would be abandoned before the next night

	// NotProved lists the parts of the counts that this export says nothing about.
	NotProved   []string     `json:"not_proved"`
	Notes       []string     `json:"notes"`
	Differences []Difference `json:"-"` // ordered by ID

	live, closed int // in the table; the closed ones as far as they were compared
	matched      int // of those, the deliveries that the export has
	endsMissing  bool
}

// Count compares the number of deliveries in one status: Export + Moved + Difference = Table.
// Closed deliveries count only if the export has them, or would have them.
type Count struct {
	Status     string `json:"status"`
	Export     int    `json:"export"`
	Table      int    `json:"table"`
	Moved      int    `json:"moved"`
	Difference int    `json:"difference"`
}

// Difference is a delivery on which the export and the table disagree.
type Difference struct {
	ID        string
	Cause     string
	Detail    string // of a dead letter, or the values that differ
	Corrected bool

	kind                      verdict
	line                      int32
	exportStatus, tableStatus string
	exportTime, tableTime     int64
}

// Err returns an error unless the export and the table agree now.
func (r *Report) Err() error {
	switch n := r.Remaining(); {
	case n == 0:
		return nil
	case r.Applied && !r.endsMissing && r.absent(liveOnlyHere) == n:
		return fmt.Errorf("differences remaining: %d; if the export is complete and current, --close-missing=STATUS closes the deliveries that it lacks, "+
			"and --remove-missing removes them from all counts", n)
	case r.Applied && r.absent(closedOnlyHere) > 0 && r.absent(liveOnlyHere)+r.absent(closedOnlyHere) >= n:
		return fmt.Errorf("differences remaining: %d; if the export is complete and current, --remove-missing removes the deliveries that it lacks", n)
	default:
		return fmt.Errorf("differences remaining: %d", n)
	}
}

// having counts the differences that match.
func (r *Report) having(match func(*Difference) bool) (n int) {
	for i := range r.Differences {
		if match(&r.Differences[i]) {
			n++
		}
	}
	return n
}

// Remaining returns how many differences were not corrected.
func (r *Report) Remaining() int { return r.having(func(d *Difference) bool { return !d.Corrected }) }

func (r *Report) count(kind verdict) int {
	return r.having(func(d *Difference) bool { return d.kind == kind })
}

// absent counts the uncorrected differences of a kind whose deliveries the export does not even mark as removed.
func (r *Report) absent(kind verdict) int {
	return r.having(func(d *Difference) bool { return d.kind == kind && d.line == 0 && !d.Corrected })
}

func (c *comparer) report(at codecs.Position) *Report {
	lifecycle := c.settings.Lifecycle
	r := &Report{AsOf: corrections.Instant(c.asOf), Position: at.String(), Counts: make([]Count, lifecycle.Len())}
	unproved, unseen := gaps{}, int64(codecs.None)
	for d := range c.all() {
		v, st := c.compare(&d)
		if !st.Forgotten && !st.Closed {
			r.live++
		}
		unproved.add(c, &d, v, st)
		switch v {
		case notCompared, undatedClosing:
			if d.export != nil {
				r.NotCompared++
			}
			continue
		case equal:
			r.Equal++
		case moved:
			r.Moved++
		case tooRecent:
			r.TooRecent++
		default:
			r.Differences = append(r.Differences, c.describe(&d, v, st))
		}
		if d.export != nil && (v == missing || v == otherStatus) {
			unseen = max(unseen, d.export.OccurredAt)
		}
		if d.export != nil {
			r.Counts[d.export.Status].add(v, 1, 0)
		}
		if st.Forgotten || st.Removed {
			continue
		}
		if r.Counts[st.Status].add(v, 0, 1); st.Closed && !c.counts(st.ClosedAt) {
			continue
		}
		if d.export != nil || d.marked != nil {
			r.matched++
		}
		if st.Closed {
			r.closed++
		}
	}
	for i := range r.Counts {
		r.Counts[i].Status = lifecycle.Name(codecs.Status(i))
	}
	r.Counts = slices.DeleteFunc(r.Counts, func(c Count) bool { return c.Export == 0 && c.Table == 0 })
	slices.SortFunc(r.Differences, func(a, b Difference) int { return cmp.Compare(a.ID, b.ID) })
	if r.NotProved = unproved.list(c); c.eventTime != codecs.None && c.eventTime+c.tolerance() < unseen {
		r.Notes = append(r.Notes, fmt.Sprintf("the export has changes until %s, but the newest event is from %s: check that the producers are running",
			corrections.Instant(unseen), corrections.Instant(c.eventTime)))
	}
	if c.settings.AbandonAfter > 0 && c.keptFor() <= 24*time.Hour {
		r.Notes = append(r.Notes, fmt.Sprintf("--apply keeps silent deliveries live for only %v: run it that often, or raise --abandon-after", c.keptFor()))
	}
	if len(c.exported) == 0 {
		r.Notes = append(r.Notes, "the export has no rows")
	}
	return r
}

func (c *Count) add(v verdict, export, table int) {
	c.Export += export
	c.Table += table
	if v.differs() {
		c.Difference += table - export
	} else {
		c.Moved += table - export
	}
}

func (c *comparer) describe(d *delivery, v verdict, st processors.RowState) Difference {
	lifecycle := c.settings.Lifecycle
	out := Difference{ID: d.id, Cause: c.cause(d, v, st), kind: v, exportTime: codecs.None, tableTime: codecs.None}
	if e := d.export; e != nil {
		out.line, out.exportStatus, out.exportTime = e.Line, lifecycle.Name(e.Status), e.OccurredAt
		if e.Status == codecs.Unknown {
			out.exportStatus = cmp.Or(e.Event().RawStatus, out.exportStatus)
		}
	}
	if d.marked != nil {
		out.line = d.marked.Line
	}
	if !st.Forgotten && !st.Removed {
		out.tableStatus, out.tableTime = lifecycle.Name(st.Status), d.occurredAt
	}
	var details []string
	if v == otherClosing {
		out.exportTime, out.tableTime = exportedClosing(d.export), d.closedAt
		details = append(details, "closed at "+corrections.Instant(out.exportTime)+", here "+corrections.Instant(out.tableTime))
	}
	if v >= otherClosing {
		for _, a := range c.otherAttributes(d) {
			details = append(details, fmt.Sprintf("%s %q, here %q", a, d.export.Event().Attributes[a], d.attributes[a]))
		}
		details = append(details, c.describeSchedule(d)...)
	}
	out.Detail = strings.Join(details, "; ")
	return out
}
