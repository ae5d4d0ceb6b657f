package reconcile

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"
	"unique"

	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/repair/corrections"
)

type dimensions = [model.NumDimensions]string

// ledger has the export's and the table's state of each delivery. A ledger takes some 200 bytes for each exported row,
// and as much for each row that only the table has.
type ledger struct {
	settings *counting.Settings
	reuse    counting.ReuseRule
	exported []corrections.Row // the latest row of each delivery
	tableRow []tableRow        // at the same index
	index    *corrections.Index
	texts    *corrections.TextCheck
	unread   map[string][]string          // see corrections.File
	later    map[string][]corrections.Row // by ID: rows long after a final status; see choose
	// dimensions has the table's dimensions, by the index in exported. To save memory, a delivery has an entry only if
	// the export has another value of a dimension, or contradicts the table's terminal status.
	dimensions map[int32]*dimensions
	others     map[string]tableOnlyRow // not in the export

	// timeless has the deliveries whose row has no usable time. They are in neither exported nor others.
	timeless       map[string]timelessRow
	ambiguous      map[string]bool // see corrections.File
	loneOccurredAt bool            // likewise
	unreadColumns  []string        // likewise
	ignored        corrections.IgnoredStatuses

	attributes      corrections.Attributes
	tableAttributes []tableAttributes // by the index in exported; nil unless the export has a column of an attribute

	spellings corrections.ValueSpellings
	groups    map[group]*groupState
	columns   [model.NumDimensions]bool // the export has a value
	carried   [model.NumDimensions]bool // an event has had a value

	inputStart int64 // see corrections.Table.InputStart

	latest       int64  // the latest time in the export; model.None if the export is empty
	newest       int64  // the same without the rows that are dated after the export
	oldestClosed int64  // the earliest time of a closed row; model.None if there is none
	outcomes     []bool // by status: the export has such a row
	// precision is the coarsest unit of which all exported times are multiples. Databases and
	// spreadsheets drop fractions or seconds that the events have.
	precision time.Duration

	partial       bool // deliveries that the export lacks are not compared
	removeMissing bool
	closeMissing  bool
	repairs       bool          // --repair
	scheduled     bool          // --repair with --record
	keepsStarts   bool          // --repair, or --record without --apply; see beganBeforeReport
	keepsFinal    bool          // without --apply; see overruledByFinal
	interval      time.Duration // until the next recorded run, or 0
	overrides     corrections.Overrides
	deleted       []model.Status // outcomes that a profile gives to deleted rows, which no export has
	// finished means that the as-of time is when the export's query ended. The query has read the database earlier.
	finished bool
	// afterExport and afterNewest have the differing deliveries that were changed by an event that reached Kafka after
	// the export, and after the export's newest row.
	afterExport, afterNewest corrections.LaterEvents

	zone   *time.Location // whose midnight starts the day
	limits *model.Limits  // the stuck thresholds
}

// tableOnlyRow is a row of the table that the export lacks.
type tableOnlyRow struct {
	tableRow
	groups unique.Handle[[model.NumDimensions]*groupState] // nil where a dimension forms no group
}

// timelessRow is an exported row without a usable time, which cannot be ordered among the events.
type timelessRow struct {
	status      model.Status
	tableStatus model.Status // only if live
	agrees      bool         // the table has the delivery in that status
	live        bool         // the table has the delivery in a live status
}

// group is a region, or a value of another dimension.
type group struct {
	dimension model.Dimension
	value     string
}

type groupState struct {
	group
	exported bool // the export has a delivery of the group
	named    bool // the export has such a delivery, and does not contradict the group's value
}

// newLedger takes ownership of the rows of file.
func newLedger(s *counting.Settings, file *corrections.File) *ledger {
	l := &ledger{
		settings: s, exported: file.Rows[:0], dimensions: map[int32]*dimensions{}, others: map[string]tableOnlyRow{}, groups: map[group]*groupState{},
		reuse: counting.ReuseRule{Lifecycle: s.Lifecycle, Lateness: s.Lateness}, unread: file.Unread, later: map[string][]corrections.Row{},
		newest: model.None, oldestClosed: model.None, inputStart: model.None, outcomes: make([]bool, s.Lifecycle.Len()),
		zone: time.UTC, limits: &model.Limits{}, spellings: corrections.ValueSpellings{},
		timeless: map[string]timelessRow{}, ambiguous: file.Ambiguous, loneOccurredAt: file.LoneOccurredAt,
		ignored: file.IgnoredStatuses, attributes: file.Attributes, unreadColumns: file.UnreadColumns,
	}
	for id, status := range file.Timeless {
		l.timeless[id] = timelessRow{status: status}
	}
	l.index = corrections.NewIndex(len(file.Rows), func(i int32) *corrections.Row { return &l.exported[i] })
	l.texts = corrections.NewTextCheck(file, l.index)
	units := []time.Duration{time.Minute, time.Second, time.Millisecond, time.Microsecond, time.Nanosecond}
	repeats := map[int32][]corrections.Row{}
	for _, row := range file.Rows {
		e := row.Event()
		if _, found := l.timeless[e.DeliveryID]; found { // that row may be the latest of its ID
			continue
		}
		l.newest = max(l.newest, row.OccurredAt)
		for row.OccurredAt%int64(units[0]) != 0 {
			units = units[1:]
		}
		if s.Lifecycle.Terminal(row.Status) && !row.Removed {
			l.outcomes[row.Status] = true
			if at := row.OccurredAt + l.uncertainty(e.DeliveryID); l.oldestClosed == model.None || at < l.oldestClosed {
				l.oldestClosed = at
			}
		}
		for a, value := range e.Dimensions {
			l.columns[a] = l.columns[a] || value != ""
		}
		if i, repeated := l.index.Add(e.DeliveryID, int32(len(l.exported))); repeated {
			repeats[i] = append(repeats[i], row)
		} else {
			l.exported = append(l.exported, row)
		}
	}
	for i, rows := range repeats {
		l.choose(i, slices.Insert(rows, 0, l.exported[i]))
	}
	l.tableRow, l.precision = make([]tableRow, len(l.exported)), units[0]
	if l.attributes.HasColumns() {
		l.tableAttributes = make([]tableAttributes, len(l.exported))
	}
	l.latest = l.newest
	return l
}

// uncertainty returns by how much the true time of an exported row may be later than the time that was read.
func (l *ledger) uncertainty(id string) int64 {
	if l.ambiguous[id] {
		return int64(time.Hour)
	}
	return 0
}

// configure applies the options of a run.
func (l *ledger) configure(o *Options) {
	l.partial = o.Partial
	l.removeMissing = o.RemoveMissing
	l.closeMissing = o.CloseMissing != nil
	l.repairs = o.Repair
	l.scheduled = o.Repair && o.Records
	l.keepsStarts = o.Repair || o.Records && !o.Apply
	l.keepsFinal = !o.Apply
	l.interval = o.Interval
	l.overrides = o.Overrides
	l.deleted = o.Deleted
	l.finished = o.AsOf.Equal(o.Finished)
	l.zone = cmp.Or(o.Zone, l.zone)
	l.limits = cmp.Or(o.Limits, l.limits)

	// A row from a fast clock must not make an old export look current. A job dates its export in whole seconds.
	taken := cmp.Or(o.AsOf, o.Saved).Add(time.Second).UnixNano()
	if l.newest <= taken {
		return
	}
	l.newest = model.None
	for i := range l.exported {
		if at := l.exported[i].OccurredAt; at <= taken {
			l.newest = max(l.newest, at)
		}
	}
}

// visit is the corrections.Visitor for rows: it notes what the comparison with the export needs of each.
func (l *ledger) visit(id string, partition int32, row *model.Row) {
	l.spellings.Add(row)
	l.attributes.Visit(l.settings.Lifecycle, id, row)
	if t, found := l.timeless[id]; found {
		t.agrees = row != nil && row.Latest.Status == t.status
		t.live = row != nil && !l.settings.Lifecycle.Terminal(row.Latest.Status)
		if t.live {
			t.tableStatus = row.Latest.Status
		}
		l.timeless[strings.Clone(id)] = t
		return
	}
	i, exported := l.texts.Find(id, row)
	var groups [model.NumDimensions]*groupState
	for a := model.Dimension(0); row != nil && a < model.NumDimensions; a++ {
		value := row.Dimensions[a].Value
		l.carried[a] = l.carried[a] || value != "" && row.Corrections == ""
		if value != "" && (a == model.Region || slices.Contains(l.settings.Dimensions, a)) {
			groups[a] = l.group(a, value)
			groups[a].exported = groups[a].exported || exported
			groups[a].named = groups[a].named || exported && !contradicts(l.exported[i].Event().Dimensions[a], value)
		}
	}
	switch {
	case exported:
		l.set(i, partition, row)
	case row == nil:
		delete(l.others, id)
	default:
		l.others[strings.Clone(id)] = tableOnlyRow{tableRowOf(l.settings, partition, row), unique.Make(groups)}
	}
}

func (l *ledger) group(a model.Dimension, value string) *groupState {
	g := l.groups[group{a, value}]
	if g == nil {
		g = &groupState{group: group{a, strings.Clone(value)}}
		l.groups[g.group] = g
	}
	return g
}

// visitEnding implements corrections.Visitor for the endings of exported deliveries. An ending is the short record that
// remains of an evicted delivery. If the table has both a row and an ending for an ID, the row is more recent and is
// compared. The eviction of that row writes a new ending.
func (l *ledger) visitEnding(id string, partition int32, ending *model.Row) {
	i, exported := l.texts.Find(id, ending)
	if !exported {
		return
	}
	switch stored := &l.tableRow[i]; {
	case !stored.present || stored.ended:
		l.set(i, partition, ending)
		stored.ended = ending != nil
	case ending != nil && l.needsEnding(i):
		stored.realStatus, stored.realAt = ending.Latest.Status, l.settings.ClosedAt(ending)
	}
}

// needsEnding reports whether only an ending can have the last real event of an exported delivery.
func (l *ledger) needsEnding(i int32) bool {
	stored := &l.tableRow[i]
	onlyCorrected := stored.correctedAsOf != 0 && stored.realStatus == model.Unknown
	return !stored.present || onlyCorrected
}

// set records the table's state of an exported delivery.
func (l *ledger) set(i, partition int32, row *model.Row) {
	delete(l.dimensions, i)
	l.setAttributes(i, row)
	l.tableRow[i] = tableRow{}
	if row == nil {
		return
	}
	l.tableRow[i] = tableRowOf(l.settings, partition, row)
	l.followReuse(i)
	l.tableRow[i].relateTo(&l.exported[i], l.settings, row)
	e := l.exported[i].Event()
	keep := l.settings.Lifecycle.Terminal(row.Latest.Status) && row.Latest.Status != e.Status
	for a, value := range e.Dimensions {
		keep = keep || value != "" && value != row.Dimensions[a].Value
	}
	if keep {
		kept := new(dimensions)
		for a := range kept {
			kept[a] = strings.Clone(row.Dimensions[a].Value)
		}
		l.dimensions[i] = kept
	}
}

// contradicts reports whether an exported value proves the table's value wrong. An empty cell proves nothing, because
// no event can clear a dimension. Neither does another spelling of the same value.
func contradicts(exported, table string) bool {
	return exported != "" && exported != table && corrections.PlainValue(exported) != corrections.PlainValue(table)
}

// exportedEvent returns the event of a delivery's exported row. Its dimensions have the spelling that they have in the
// delivery's own events, or else in those of other deliveries. A new value loses its padding.
func (l *ledger) exportedEvent(d *delivery) model.Event {
	e := d.export.Event()
	if d.present && d.dimensions == nil {
		return e
	}
	for a, value := range e.Dimensions {
		e.Dimensions[a] = strings.TrimSpace(value)
	}
	l.spellings.Restore(&e)
	for a, value := range e.Dimensions {
		if d.dimensions != nil && value != "" && !contradicts(value, d.dimensions[a]) {
			e.Dimensions[a] = d.dimensions[a]
		}
	}
	return e
}

// delivery is one delivery on both sides.
type delivery struct {
	id         string
	export     *corrections.Row // nil if the export lacks the delivery, or marks the row as removed
	marked     *corrections.Row // the exported row if that row is marked as removed; otherwise nil
	dimensions *dimensions      // see ledger.dimensions
	tableRow
}

func (l *ledger) at(i int32) delivery {
	d := delivery{id: l.exported[i].ID(), export: &l.exported[i], dimensions: l.dimensions[i], tableRow: l.tableRow[i]}
	if d.export.Removed {
		d.export, d.marked = nil, d.export
	}
	return d
}

// lookup returns the current state of a delivery.
func (l *ledger) lookup(id string) delivery {
	if i, exported := l.index.Find(id); exported {
		return l.at(i)
	}
	return delivery{id: id, tableRow: l.others[id].tableRow}
}

func (l *ledger) all() iter.Seq[delivery] {
	return func(yield func(delivery) bool) {
		for i := range int32(len(l.exported)) {
			if !yield(l.at(i)) {
				return
			}
		}
		for id, o := range l.others {
			if !yield(delivery{id: id, tableRow: o.tableRow}) {
				return
			}
		}
	}
}

// choose picks the row to compare among several exported rows with one ID. An ID can be reused, so choose takes the
// latest row of the ID's current delivery. The counting rules decide where that delivery begins.
//
// A row long after a final status may be only a scan, so the row with the final status is compared. The later rows are
// kept in l.later, and the report lists the ID as not proved. That changes once a row or an event with the lifecycle's
// first status shows that the ID was reused; see followReuse.
//
// Example: the allowed lateness is one hour, and the rows are a final DELIVERED at 10:00 and PICKED_UP at 14:00.
// DELIVERED is chosen. With another row CREATED at 13:00, PICKED_UP is chosen.
func (l *ledger) choose(i int32, rows []corrections.Row) {
	var merged *model.Row
	for _, row := range rows {
		e := row.Event()
		e.OccurredAt = exportedClosing(&row)
		merged = l.settings.Merge(merged, &e).Row
	}
	rows = slices.DeleteFunc(rows, func(r corrections.Row) bool { return exportedClosing(&r) < merged.OpenedAt() })
	l.exported[i] = slices.MaxFunc(rows, func(a, b corrections.Row) int {
		return l.settings.Compare(new(counting.KeyOf(new(a.Event()))), new(counting.KeyOf(new(b.Event()))))
	})
	e := &l.exported[i]
	repeatsStatus := func(r corrections.Row) bool { return r.Status == e.Status && r.Line != e.Line }
	if !l.settings.Lifecycle.Terminal(e.Status) && slices.ContainsFunc(rows, repeatsStatus) {
		e.Updated = true // several rows have the status, so the latest row need not say when the status began
	}
	rows = slices.DeleteFunc(rows, func(r corrections.Row) bool {
		return exportedClosing(&r) <= l.reuse.ReusableAfter(exportedClosing(e))
	})
	delete(l.later, e.ID())
	if len(rows) > 0 && l.settings.Lifecycle.Terminal(e.Status) {
		l.later[e.ID()] = rows
	}
}

// followReuse chooses among the later rows of an ID if the table has seen a new delivery start under that ID. An export
// with one row per delivery cannot show that start once the new delivery has left the first status.
func (l *ledger) followReuse(i int32) {
	e := &l.exported[i]
	if later := l.later[e.ID()]; later != nil && l.tableRow[i].opened > l.reuse.ReusableAfter(exportedClosing(e)) {
		l.choose(i, later)
	}
}
