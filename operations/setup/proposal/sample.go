package proposal

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/operations/setup/trial"
)

// Limits of a sample. Further fields and values are ignored: an object with IDs as keys has unboundedly many
// fields.
const (
	maxRows    = 10_000   // later records are kept only for a new value of a field with few values
	maxKept    = 32 << 20 // the same limit in bytes: the kept records, plus valueSize for each value
	valueSize  = 40
	maxFields  = 1_000
	maxValues  = 5_000 // distinct values of one field
	fewValues  = 60    // the most distinct values that a status or a category may have
	maxValue   = 256   // bytes
	maxNesting = 8
)

// Sample collects the fields and values of sample events. The zero value is ready to use.
type Sample struct {
	records     int              // all added records, with or without an event
	examined    []samples.Record // the records that were kept; see Add
	rows        []row
	kept        int // see maxKept
	fields      []*field
	byPath      map[string]*field
	lists       map[string]*list          // by path
	timeDecoder *input.Decoder            // reads the times in lists
	decoders    map[string]*input.Decoder // the cache of probe, by time settings and form
	nulls       []*field                  // fields such as deleted_at that were null in some record
	seenNull    map[string]bool           // by path
	widened     map[*field]*field         // the field into which widen has merged a field
	given       Given
	origin      origin

	indexes       map[string][]int // see [Given.listIndexes]
	statusChanged bool             // the statuses of the given profile are those of another path
	formerStatus  *field           // at that path; nil if unknown
	dropped       []string         // a question for each part of the given profile that was not kept

	topics          []string // those over which the lifecycle is spread; nil for a single topic
	topicsWithoutID []string
	unitedStatus    *field // see uniteStatuses

	ids *idFindings // see [writer.checkIDs]

	unread      int // records that have a value, and no event
	firstUnread samples.Record

	stream
	removals []*removal
	invented invention

	each      string // the path of a list of delivery IDs, which gives a row for each element
	nth, size int    // the element that is being collected, and the length of that list

	batch     string       // the path of the list of events; see batches.go
	elements  gjson.Result // that list in the record that is being collected
	isHistory bool         // that list has the events of one delivery
	arrays    bool         // some record is itself a list of events
}

// origin says how a sample was taken from its source.
type origin struct {
	name      string
	topics    []string  // see [Source]
	records   int       // how many were read
	share     float64   // the sampled fraction of the deliveries; 0 if the sample was not taken by ID
	byOtherID bool      // the sample was taken by another field than the proposed ID
	truncated bool      // see [Source]
	omissions []string  // see [Source]
	now       time.Time // see [Source]
	extents   []trial.TopicExtent
}

// list shows the order of a list in the records. notFirst counts the records in which the first element was older than
// the newest element, and notLast does the same for the last element. timed counts the records of either kind.
type list struct {
	timed, notFirst, notLast int
	several                  bool // some record has more than one element
}

// Add adds a record to the sample.
func (s *Sample) Add(record *samples.Record) { s.add(record, false) }

// add adds a record. afterGap says that earlier records of its delivery may be missing. The records of a [sampler]
// exceed the limits only if they hold lists of events.
func (s *Sample) add(record *samples.Record, afterGap bool) {
	s.records++
	if s.byPath == nil {
		s.byPath, s.lists, s.decoders = map[string]*field{}, map[string]*list{}, map[string]*input.Decoder{}
		s.seenNull, s.widened = map[string]bool{}, map[*field]*field{}
		s.indexes = s.given.listIndexes()
		s.timeDecoder, _ = timeFormat{zone: "Z", dates: "day-first"}.decoder("p") // a valid profile
	}
	rows := s.rowsOf(record)
	s.noteUnread(record, rows)
	isNew := func(r row) bool {
		return slices.ContainsFunc(r.values, func(v value) bool {
			return len(v.field.values) < fewValues && v.field.values[v.text] == 0
		})
	}
	// A full sample still takes a record with a new value of a field that has few values, so that a rare status is not
	// missed. That ends when the sample has twice maxKept bytes.
	isFull := len(s.rows) >= maxRows || s.kept >= maxKept
	if isFull && (s.kept >= 2*maxKept || !slices.ContainsFunc(rows, isNew)) {
		return
	}
	for i := range rows {
		rows[i].afterGap = afterGap || len(s.examined) < s.records-1
		rows[i].count()
		s.kept += valueSize * len(rows[i].values)
	}
	s.kept += len(record.Value) + len(record.Key) + valueSize*len(record.Headers)
	s.rows, s.examined = append(s.rows, rows...), append(s.examined, *record)
}

// rowsOf returns a row for each event of a record.
func (s *Sample) rowsOf(record *samples.Record) (rows []row) {
	around := row{sent: record.Time, key: string(record.Key), topic: record.Topic}
	s.collectRecord(record, &around)
	limit := maxKept / max(1, len(record.Value)) // each row may repeat most of the record
	for _, event := range s.unwrap(record.Value, &around) {
		if !event.IsArray() {
			rows = append(rows, s.rowsOfObject(event, around, limit-len(rows))...)
			continue
		}
		for _, element := range event.Array() { // the reader of a file makes a record of each element
			inner := around
			inner.values = slices.Clone(around.values)
			for _, object := range s.unwrap([]byte(element.Raw), &inner) {
				rows = append(rows, s.rowsOfObject(object, inner, limit-len(rows))...)
			}
		}
		s.arrays = s.arrays || len(rows) > 0
	}
	return rows
}

// rowsOfObject returns a row for each event of an object, and stops after more than limit rows. record has the values
// of the envelopes.
func (s *Sample) rowsOfObject(object gjson.Result, record row, limit int) (rows []row) {
	switch {
	case !object.IsObject() || limit < 0:
		return nil
	case s.batch != "":
		return s.rowsOfBatch(object, record, limit)
	}
	for s.nth, s.size = 0, 1; s.nth < s.size && len(rows) <= limit; s.nth++ {
		r := record
		r.values = slices.Clone(record.values)
		s.collect(object, place{}, &r.values)
		rows = append(rows, r)
	}
	return rows
}

// drop removes rows, and counts the values of the others again.
func (s *Sample) drop(dropped func(*row) bool) {
	s.rows = slices.DeleteFunc(s.rows, func(r row) bool { return dropped(&r) })
	s.recount()
}

func (s *Sample) recount() {
	for _, f := range s.byPath {
		f.n, f.numbers, f.texts, f.order, f.values = 0, 0, 0, nil, map[string]int{}
	}
	for i := range s.rows {
		s.rows[i].count()
	}
	s.fields = slices.DeleteFunc(s.fields, func(f *field) bool { return f.n == 0 })
}

// widen merges into f each field of the event for which fits returns true, and which never occurs in the same row as f.
// That finds a value that different kinds of records have at different paths, such as id and delivery.id.
func (s *Sample) widen(f *field, fits func(*field) bool) {
	for _, other := range slices.Clone(s.fields) {
		if other.outer || f.n+other.n > len(s.rows) || isStray(other.n, f.n) || !fits(other) {
			continue
		}
		hasBoth := func(r row) bool { return r.text(f) != "" && r.text(other) != "" }
		if slices.ContainsFunc(s.rows, hasBoth) {
			continue
		}
		for i := range s.rows {
			if v, ok := s.rows[i].at(other); ok {
				v.origin = cmp.Or(v.origin, other)
			}
		}
		s.widened[other] = f
		s.merge(f, other)
	}
}

// unwiden separates two fields that widen has merged, if one of them is no longer in any row. An example is the status
// of payments, after a filter for the table of deliveries. The other field must then be judged by its own name and place.
func (s *Sample) unwiden() {
	held := map[*field][]*value{}
	for i := range s.rows {
		for n := range s.rows[i].values {
			v := &s.rows[i].values[n]
			own := cmp.Or(v.origin, v.field)
			held[own] = append(held[own], v)
		}
	}
	remaining := map[*field]int{}
	for own := range held {
		remaining[cmp.Or(s.widened[own], own)]++
	}
	for other, f := range s.widened {
		// Several remaining fields stay merged, because the evidence for that may have been in the dropped rows.
		if len(held[other]) > 0 && remaining[f] > 1 {
			continue
		}
		for _, v := range held[other] {
			v.field, v.origin = other, nil
		}
		f.also = slices.DeleteFunc(f.also, func(path string) bool { return path == other.path })
		s.fields = append(s.fields, other)
		delete(s.widened, other)
	}
	slices.SortFunc(s.fields, func(a, b *field) int { return a.index - b.index })
	s.fields = slices.Compact(s.fields)
	s.recount()
}

// merge moves the value of other to f in each row that lacks f, and records the path of other as an alternative path of
// f.
func (s *Sample) merge(f, other *field) {
	if !slices.Contains(f.paths(), other.path) {
		f.also = append(f.also, other.path)
	}
	for i := range s.rows {
		if v, ok := s.rows[i].at(other); ok && s.rows[i].text(f) == "" {
			v.field = f
		}
	}
	s.recount()
}

// derive adds a field that is computed from other fields. of returns "" for no value.
func (s *Sample) derive(of func(*row) string) *field {
	f := &field{index: maxFields + len(s.byPath), values: map[string]int{}}
	s.byPath[strconv.Itoa(f.index)+"$"] = f // no real path ends in "$"
	for i := range s.rows {
		if r := &s.rows[i]; of(r) != "" {
			r.values = append(r.values, value{field: f, text: of(r), kind: gjson.String})
			f.add(&r.values[len(r.values)-1])
		}
	}
	return f
}
