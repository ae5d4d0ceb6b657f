package corrections

import (
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/samples"
	"deliverystat/model"
)

// column is a top-level field of a row that is recognized by its name, in any case and with any separators.
type column int

const (
	columnID column = iota
	columnStatus
	columnOccurredAt
	columnSequence
	columnEventID
	columnPromisedBy
	columnStartsAt
	columnDimensions // the first of them

	// These are no fields of a native event.
	columnUpdatedAt = columnDimensions + column(model.NumDimensions)
	columnClosedAt  = columnUpdatedAt + 1
	columnRemoved   = columnUpdatedAt + 2
	columnChangedAt = columnUpdatedAt + 3 // status_changed_at, or a similar name
	columnDeletedAt = columnUpdatedAt + 4 // this and the next two are only reported
	numColumns      = columnUpdatedAt + 7
)

func columnNames() (names [numColumns]string) {
	copy(names[:], []string{"delivery_id", "status", "occurred_at", "sequence", "event_id", "promised_by", "starts_at"})
	for a := range model.NumDimensions {
		names[columnDimensions+column(a)] = a.String()
	}
	copy(names[columnUpdatedAt:], []string{
		"updated_at", "closed_at", "removed", "status_changed_at", "deleted_at", "deleted", "is_deleted",
	})
	return names
}

// maxNames limits the names that are remembered, because IDs may be used as names.
const maxNames = 10_000

// columns holds the recognized fields of one row at a time.
type columns struct {
	names  [numColumns]string
	byName map[string]meaning // names as written
	object gjson.Result
	values [numColumns]gjson.Result
	exact  [numColumns]bool // the row has the field under its native name

	attributes []attributeCell // the named ones, also if they are null
}

// meaning is what the name of a field says.
type meaning struct {
	folded    string
	column    column // -1 for other fields
	anyStatus bool   // see timeName
	subject   string
	attribute string // see attributeOf
	hasValue  bool   // in any row, at the top level
}

func newColumns() columns { return columns{names: columnNames(), byName: map[string]meaning{}} }

// read replaces the row. A null is like an absent field. numbers makes text of numeric dimensions, which a native event drops.
func (c *columns) read(value []byte, numbers bool) {
	c.object, c.values, c.exact = gjson.ParseBytes(value), [numColumns]gjson.Result{}, [numColumns]bool{}
	c.attributes = c.attributes[:0]
	if !c.object.IsObject() {
		return
	}
	for name, v := range c.object.ForEach {
		found := c.named(name.Str)
		if !found.hasValue && v.Type != gjson.Null && len(c.byName) < maxNames {
			found.hasValue = true
			c.byName[strings.Clone(name.Str)] = found
		}
		if found.attribute != "" {
			c.attributes = append(c.attributes, attributeCell{found.attribute, v})
		}
		if i := found.column; i >= 0 && v.Type != gjson.Null && !c.exact[i] {
			c.values[i], c.exact[i] = v, name.Str == c.names[i]
			if numbers && v.Type == gjson.Number && columnDimensions <= i && i < columnUpdatedAt {
				c.values[i], c.exact[i] = gjson.Parse(`"`+v.Raw+`"`), false
			}
		}
	}
}

func (c *columns) named(name string) meaning {
	found, known := c.byName[name]
	if known {
		return found
	}
	found.folded, found.attribute = samples.Fold(strings.Clone(name)), attributeOf(name)
	found.column = column(slices.IndexFunc(c.names[:], func(native string) bool { return samples.Fold(native) == found.folded }))
	if m := timeName.FindStringSubmatch(found.folded); m != nil && found.folded != "status" && found.folded != "state" {
		found.anyStatus, found.subject = m[1] != "", m[2]
		isStatusColumn := strings.HasSuffix(found.folded, "status") || strings.HasSuffix(found.folded, "state")
		if strings.HasPrefix(m[1], "stat") && !isStatusColumn {
			found.column = columnChangedAt
		}
	}
	if len(c.byName) < maxNames {
		c.byName[strings.Clone(name)] = found
	}
	return found
}

func (c *columns) has(i column) bool { return c.values[i].Exists() }

// time returns the row's main time by the native names.
func (c *columns) time() gjson.Result {
	for _, i := range []column{columnOccurredAt, columnUpdatedAt, columnChangedAt} {
		if c.has(i) {
			return c.values[i]
		}
	}
	return gjson.Result{}
}

// native returns the row with the native name of each field, and another time in place of a missing occurred_at.
func (c *columns) native() []byte {
	if !c.object.IsObject() {
		return []byte(c.object.Raw)
	}
	b := []byte(strings.TrimSuffix(strings.TrimSpace(c.object.Raw), "}")) // later members win, also over a null
	for i := range columnUpdatedAt {
		v := c.values[i]
		if i == columnOccurredAt {
			v = c.time()
		}
		if v.Exists() && !c.exact[i] {
			b = append(append(append(append(b, `,"`...), c.names[i]...), `":`...), v.Raw...)
		}
	}
	return append(b, '}')
}

// unreadColumns returns [File.UnreadColumns], in alphabetical order.
func (f *rowReader) unreadColumns() (names []string) {
	mapped := map[string]bool{}
	for _, member := range f.format.Profile.Members() {
		mapped[samples.Fold(member)] = true
	}
	for name, m := range f.columns.byName {
		if m.hasValue && m.column < 0 && m.attribute == "" && !mapped[m.folded] {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
