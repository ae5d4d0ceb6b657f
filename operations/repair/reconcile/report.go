package reconcile

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/samples"
	"deliverystat/counting"
	"deliverystat/health/comparison"
	"deliverystat/internal/humanize"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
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
	NotCompared int     `json:"not_compared"` // closed rows that the table lacks, and may have forgotten
	KeptLive    int     `json:"kept_live"`    // equal deliveries that would be abandoned before the next night

	// Protected counts the deliveries that a protection keeps closed, although the export has them as live.
	Protected int `json:"protected,omitempty"`

	// Aliases has the status names in the export that the profile has mapped to a status with another name. The events
	// pass through the same profile, so a comparison cannot find a wrong alias.
	Aliases []Alias `json:"aliases"`
	// NotProved lists the parts of the counts that this export says nothing about.
	NotProved   []string     `json:"not_proved"`
	Notes       []string     `json:"notes"`
	Differences []Difference `json:"-"` // ordered by ID

	// Attributes is nil unless the export has a column of an attribute. No other field includes its differences.
	Attributes *AttributeReport `json:"attributes,omitempty"`
	refused    bool             // a guard has refused the corrections of a job

	ofOtherDatabase bool // the limit of a job has refused all corrections

	harmless []Difference // the closing times that change no count
	unproved []string     // the names of the counts in NotProved
	coverage comparison.Coverage

	timelessLive []comparison.LiveDelivery // the live deliveries that a row without a usable time contradicts
	dated        []uint32                  // see [comparison.Run.Dated]

	asOf         time.Time
	newestRow    time.Time
	keptFor      time.Duration // see [comparer.keptFor]; 0 if the run keeps no delivery live
	stall        *comparison.Stall
	undated      int // the rows in NotCompared that could be compared if they had a closing time
	exportedLive int
	live, closed int // the table's deliveries; closed has only the recent ones that were compared
	matched      int // how many of live and closed the export has
	endsMissing  bool
	repairs      bool // --repair
}

// Count compares the number of deliveries in one status: Export + Moved + Difference = Table. A closed delivery counts
// only if the export has the delivery, or should have the delivery.
type Count struct {
	Status     string `json:"status"`
	Export     int    `json:"export"`
	Table      int    `json:"table"`
	Moved      int    `json:"moved"`
	Difference int    `json:"difference"`
}

// Alias counts the rows of an export that have one name of a status.
type Alias struct {
	Name   string `json:"name"`
	Status string `json:"status"`
	Rows   int    `json:"rows"`
}

// Difference is a delivery on which the export and the table disagree.
type Difference struct {
	ID        string
	Cause     string
	Detail    string // of a dead letter, or the values that differ
	Corrected bool

	kind                      verdict
	intended                  bool // caused on purpose, by an operator or a final status, or else forgotten
	protected                 bool // see Report.Protected
	forgotten                 bool // see isForgottenAndSilent
	revives                   bool // the table holds the delivery as abandoned, and the export has its last live status
	live                      bool // in the table
	uncounted                 bool // a closing that is too old for the served counts on both sides
	line                      int32
	left                      reason
	exportStatus, tableStatus string
	exportTime, tableTime     int64
	replaceableFrom           int64 // when a final correction can be replaced; 0 for other differences
	batchAt                   int64 // the time of the batch to which the row may belong, or 0
}

// Err returns an error unless the export and the table agree now.
func (r *Report) Err() error {
	n := r.Remaining()
	if n == 0 {
		return nil
	}
	return errors.New(strings.TrimSuffix(fmt.Sprintf("differences remaining: %d; %s", n, r.adviceOnRemaining()), "; "))
}

// adviceOnRemaining says how to correct the remaining differences, or returns "".
func (r *Report) adviceOnRemaining() string {
	switch n := r.Remaining(); {
	case n == 0:
	case r.repairs:
		return `the lines that begin with "left" say what corrects them`
	case len(r.ignoredAmong(func(d *Difference) bool { return !d.Corrected })) > 0:
		return "see the note about the status that the profile ignores"
	case r.Applied && !r.endsMissing && r.absent(liveOnlyHere) == n:
		return "if the export is complete and current, --close-missing=STATUS closes the deliveries that it lacks, " +
			"and --remove-missing removes them from all counts"
	case r.Applied && r.absent(closedOnlyHere) > 0 && r.absent(liveOnlyHere)+r.absent(closedOnlyHere) >= n:
		return "if the export is complete and current, --remove-missing removes the deliveries that it lacks"
	}
	return ""
}

// correctable yields the differences, and then the closing times that change no count, unless they are left.
func (r *Report) correctable() iter.Seq[*Difference] {
	return func(yield func(*Difference) bool) {
		for _, list := range [][]Difference{r.Differences, r.harmless} {
			for i := range list {
				if list[i].left == "" && !yield(&list[i]) {
					return
				}
			}
		}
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

// Remaining returns how many differences were not corrected. Intended differences are no task of --repair, and a
// status that an outcome overrules is no task of any run.
func (r *Report) Remaining() int { return r.having(r.remains) }

func (r *Report) remains(d *Difference) bool {
	isLeftOut := d.intended && r.repairs || d.left.isOverruled()
	return !d.Corrected && !isLeftOut
}

func (r *Report) count(kind verdict) int {
	return r.having(func(d *Difference) bool { return d.kind == kind })
}

// absent counts the uncorrected differences of a kind for which the export has no row, not even a row marked as
// removed.
func (r *Report) absent(kind verdict) int {
	return r.having(func(d *Difference) bool { return d.kind == kind && d.line == 0 && !d.Corrected })
}

func (c *comparer) report(at model.Position) *Report {
	lifecycle := c.settings.Lifecycle
	r := &Report{AsOf: corrections.Instant(c.asOf), Position: at.String(), Counts: make([]Count, lifecycle.Len()), Aliases: c.aliases(), asOf: time.Unix(0, c.asOf)}
	r.repairs = c.repairs
	r.newestRow = c.newestRow()
	if c.settings.AbandonAfter > 0 {
		r.keptFor = c.keptFor()
	}
	unproved, unseen := newGaps(c), int64(model.None)
	for d := range c.all() {
		v, st := c.compare(&d)
		if !st.Evicted && !st.Closed {
			r.live++
		}
		if d.export != nil && !lifecycle.Terminal(d.export.Status) {
			r.exportedLive++
		}
		unproved.add(&d, v, st)
		switch v {
		case notCompared, undatedClosing:
			if d.export != nil {
				r.NotCompared++
			}
			if v == undatedClosing {
				r.undated++
			}
			continue
		case equal:
			r.Equal++
		case sameCounts:
			r.Equal++
			r.harmless = append(r.harmless, c.describe(&d, v, st))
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
		if st.Evicted || st.Removed {
			continue
		}
		r.Counts[st.Status].add(v, 0, 1)
		if st.Closed && !c.counts(st.ClosedAt) {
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
		r.Counts[i].Status = lifecycle.Name(model.Status(i))
	}
	r.Counts = slices.DeleteFunc(r.Counts, func(c Count) bool { return c.Export == 0 && c.Table == 0 })
	r.Protected = r.having(func(d *Difference) bool { return d.protected })
	slices.SortFunc(r.Differences, func(a, b Difference) int { return cmp.Compare(a.ID, b.ID) })
	unproved.addTo(r)
	c.addNotes(r, unseen)
	r.noteFinalCorrections()
	if c.repairs { // no verdict counts them
		r.harmless = nil
	}
	return r
}

// addNotes adds the notes of a comparison. unseen is the latest time of a change that the table lacks.
func (c *comparer) addNotes(r *Report, unseen int64) {
	if len(r.harmless) > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("the closing times of %s, such as %q, differ by about an hour or more within their day; --apply sets the exported ones",
			humanize.Count(len(r.harmless), "delivery"), r.harmless[0].ID))
	}
	if c.eventTime != model.None && c.eventTime+c.tolerance() < unseen {
		r.Notes = append(r.Notes, fmt.Sprintf("the export has changes until %s, but the newest event is from %s: check that the producers are running",
			corrections.Instant(unseen), corrections.Instant(c.eventTime)))
	}
	if r.keptFor > 0 && r.keptFor <= cmp.Or(c.interval, 24*time.Hour) {
		r.Notes = append(r.Notes, fmt.Sprintf("--repair and --apply keep silent deliveries live for only %v: "+
			"run the command that often, or raise --abandon-after", r.keptFor))
	}
	if ignored := r.ignoredAmong(func(*Difference) bool { return true }); len(ignored) > 0 {
		r.Notes = append(r.Notes, c.describeIgnored(ignored))
	}
	if len(c.exported)+len(c.ignored.ByID) == 0 {
		r.Notes = append(r.Notes, "the export has no rows")
	}
}

// aliases counts the exported rows by the name that the row gives to its status. A name that is only another spelling
// of the status is left out.
func (l *ledger) aliases() []Alias {
	rows := map[Alias]int{}
	for i := range l.exported {
		e := l.exported[i].Event()
		if e.RawStatus != "" && e.Status != model.Unknown {
			rows[Alias{Name: e.RawStatus, Status: l.settings.Lifecycle.Name(e.Status)}]++
		}
	}
	all := []Alias{}
	for alias, n := range rows {
		if samples.Fold(alias.Name) != samples.Fold(alias.Status) {
			all = append(all, Alias{alias.Name, alias.Status, n})
		}
	}
	slices.SortFunc(all, func(a, b Alias) int { return cmp.Or(b.Rows-a.Rows, cmp.Compare(a.Name, b.Name)) })
	return all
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

// intended reports whether an operator has caused a difference, or may have. The difference is not intended if the
// status in the database has changed since. The event of that change would have replaced the table's status, so the
// event must have been lost.
//
// Example: an operator cancels an ASSIGNED delivery at 12:00. An exported ASSIGNED is an intended difference. An
// exported DELIVERED with occurred_at 13:00 is not.
func (c *comparer) intended(d *delivery, cause string, st counting.RowState) bool {
	e := d.export
	switch {
	case e == nil:
		return d.origin == byHand
	case d.origin == byHand || d.removedByHand:
		mayPrecedeCorrection := undated(e) || exportedClosing(e) <= d.correctedAsOf
		hasKnownStatus := e.Status == d.status || e.Status == d.realStatus
		return mayPrecedeCorrection || hasKnownStatus
	}
	return isForgottenAndSilent(cause, st)
}

// isForgottenAndSilent reports whether the export has an old live row of which the table knows nothing. The desk may
// have closed that delivery by hand before the endings begin, so only --apply adds it.
func isForgottenAndSilent(cause string, st counting.RowState) bool {
	return st.Evicted && cause == causeAbandoned
}

func (c *comparer) describe(d *delivery, v verdict, st counting.RowState) Difference {
	lifecycle := c.settings.Lifecycle
	out := Difference{ID: d.id, Cause: c.cause(d, v, st), kind: v, exportTime: model.None, tableTime: model.None}
	out.left = c.whyLeft(d, v, st, out.Cause)
	out.intended = out.left.isOverruled() || c.intended(d, out.Cause, st)
	out.protected = out.Cause == causeOverruledScan && d.overruling == counting.ByProtection
	out.live = !st.Evicted && !st.Closed
	out.forgotten = isForgottenAndSilent(out.Cause, st)
	if e := d.export; e != nil {
		out.revives = v == missing && !st.Evicted && !st.Removed && e.Status == d.status
		inNoCount := st.Evicted || st.Removed || st.Closed && !c.counts(st.ClosedAt)
		out.uncounted = inNoCount && lifecycle.Terminal(e.Status) && !c.counts(exportedClosing(e))
		out.line, out.exportStatus, out.exportTime = e.Line, lifecycle.Name(e.Status), e.OccurredAt
		if e.Status == model.Unknown {
			out.exportStatus = cmp.Or(e.Event().RawStatus, out.exportStatus)
		}
	}
	if d.marked != nil {
		out.line = d.marked.Line
	}
	if !st.Evicted && !st.Removed {
		out.tableStatus, out.tableTime = lifecycle.Name(st.Status), d.occurredAt
	}
	var details []string
	bothTimes := func() string {
		return corrections.Instant(out.exportTime) + ", deliverystat " + corrections.Instant(out.tableTime)
	}
	if v == otherClosing || v == sameCounts {
		out.exportTime, out.tableTime = exportedClosing(d.export), d.closedAt
		details = append(details, "closed at "+bothTimes())
	}
	if out.left == leftFinal && out.Cause == causeFinalStatus {
		details = append(details, "to count "+out.exportStatus+", add it to final in the profile")
	}
	if out.Cause == causeFinalStatus && !out.intended && c.contradictsFinalCorrection(d) {
		out.replaceableFrom = c.replaceableFrom(d)
		details = append(details, "set by a correction, which --repair can replace from "+corrections.Instant(out.replaceableFrom))
	}
	if out.Cause == causeIgnoredStatus {
		details = append(details, fmt.Sprintf("the row has the status %q", c.ignored.ByID[d.id]))
	}
	if v == otherSince {
		out.tableTime = d.since
		details = append(details, "since "+bothTimes())
	}
	if v >= otherClosing {
		for _, a := range c.otherDimensions(d) {
			details = append(details, fmt.Sprintf("%s %q, deliverystat %q", a, d.export.Event().Dimensions[a], d.dimensions[a]))
		}
		details = append(details, c.describeSchedule(d)...)
	}
	out.Detail = strings.Join(details, "; ")
	return out
}
