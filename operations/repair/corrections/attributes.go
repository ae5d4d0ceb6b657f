package corrections

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/internal/humanize"
	"deliverystat/model"
	"deliverystat/model/attr"
)

// maxAttributeColumns is the number of bits in a set of columns.
const maxAttributeColumns = 64

// Attributes decides which columns of a file are read as attributes: those whose name a profile or a live
// delivery has. So a mistyped or forgotten column stores no personal data. The zero value has no columns.
type Attributes struct {
	columns    []string // the names without their prefix, valid or not, in the order of the file
	unreadable map[string]*Problems
	unended    unendedValue

	clears  map[string]bool   // by the names that the profiles have: a null clears the attribute
	holders map[uint64]uint64 // by the hash of a live delivery's ID: its columns that no profile has, as bits
	seen    map[string]bool   // the names in the table's live rows, also in those that have closed since
	cleared uint64            // the columns that are cleared in such a row, as bits

	// spellings has the table's text by the [PlainValue], if the table or the file spells the value in another way.
	// The text is "" until the table has the value.
	spellings map[attr.Value]string
}

// unendedValue is the last cell of a file that has no final line break, and may be cut off.
type unendedValue struct {
	line int32
	text string
}

// addColumn notes a column, and reports whether its values are kept.
func (a *Attributes) addColumn(name string) bool {
	if !slices.Contains(a.columns, name) {
		if len(a.columns) == maxAttributeColumns {
			return false
		}
		a.columns = append(a.columns, name)
	}
	return attr.ValidName(name)
}

func (a *Attributes) noteUnreadable(name string, line int64, problem string) {
	if a.unreadable == nil {
		a.unreadable = map[string]*Problems{}
	}
	if a.unreadable[name] == nil {
		a.unreadable[name] = &Problems{}
	}
	a.unreadable[name].Add(line, "%s", problem)
}

// noteSpelling makes [Attributes.Visit] look for the table's spelling of a value of the file.
func (a *Attributes) noteSpelling(name, text string) {
	if plain := PlainValue(text); plain != text {
		a.setSpelling(name, plain, "")
	}
}

func (a *Attributes) setSpelling(name, plain, text string) {
	if a.spellings == nil {
		a.spellings = map[attr.Value]string{}
	}
	a.spellings[attr.Value{Name: name, Text: strings.Clone(plain)}] = strings.Clone(text)
}

// HasColumns reports whether the file has any column that is named like an attribute.
func (a *Attributes) HasColumns() bool { return len(a.columns) > 0 }

// AddProfile adds the attributes of one profile.
func (a *Attributes) AddProfile(p *input.Profile) {
	if a.clears == nil {
		a.clears = map[string]bool{}
	}
	for _, name := range p.Attributes() {
		a.clears[name] = a.clears[name] || p.NullClears(name)
	}
}

// Visit notes the attributes of a row of the table. row is nil for a tombstone.
func (a *Attributes) Visit(l *model.Lifecycle, id string, row *model.Row) {
	var held uint64
	isLive := row != nil && !l.Terminal(row.Latest.Status) && row.Summarized == model.Closing{}
	if isLive && row.Attributes != "" {
		if a.seen == nil {
			a.seen, a.holders = map[string]bool{}, map[uint64]uint64{}
		}
		for v := range attr.Stored(row.CurrentAttributes()) {
			held |= a.visitValue(v, IsPadded(v.Text) && counting.IsFromExport(l, row, &v))
		}
	}
	switch {
	case held != 0:
		a.holders[xxhash.Sum64String(id)] = held
	case len(a.holders) > 0:
		delete(a.holders, xxhash.Sum64String(id))
	}
}

// visitValue returns the bit of the value's column, or 0 if the file lacks the column or a profile has its name. The
// padding of an earlier export is no spelling to keep.
func (a *Attributes) visitValue(v attr.Value, paddedByExport bool) uint64 {
	if !a.seen[v.Name] {
		a.seen[strings.Clone(v.Name)] = true
	}
	i := slices.Index(a.columns, v.Name)
	if i < 0 {
		return 0
	}
	if v.Text == "" {
		a.cleared |= 1 << i
	}
	plain := PlainValue(v.Text)
	if _, wanted := a.spellings[attr.Value{Name: v.Name, Text: plain}]; (wanted || plain != v.Text) && !paddedByExport {
		a.setSpelling(a.columns[i], plain, v.Text)
	}
	if _, inProfile := a.clears[v.Name]; inProfile {
		return 0
	}
	return 1 << i
}

// Names returns the attributes that are read, in alphabetical order. A delivery has at most [attr.Max], so those of
// the profiles come first.
func (a *Attributes) Names() []string {
	var held uint64
	for _, columns := range a.holders {
		held |= columns
	}
	var inProfile, inTable []string
	for i, name := range a.columns {
		if _, found := a.clears[name]; found {
			inProfile = append(inProfile, name)
		} else if held&(1<<i) != 0 {
			inTable = append(inTable, name)
		}
	}
	names := slices.Concat(inProfile, inTable)
	return slices.Sorted(slices.Values(names[:min(len(names), attr.Max)]))
}

// Of returns what a row says about some attributes. An empty cell says nothing, unless a profile clears the attribute.
// A value has the spelling of the table, where that differs in blanks or in the form of accents. Any other value loses
// its padding.
func (a *Attributes) Of(row *Row, names []string) (values []attr.Value) {
	for v := range attr.Stored(row.Attributes()) {
		if !slices.Contains(names, v.Name) || v.Text == "" && !a.clears[v.Name] {
			continue
		}
		if len(a.spellings) > 0 && v.Text != "" {
			v.Text = cmp.Or(a.spellings[attr.Value{Name: v.Name, Text: PlainValue(v.Text)}], strings.TrimSpace(v.Text))
		}
		values = append(values, v)
	}
	return values
}

// Notes describes the columns and the values that were not read. names is the result of [Attributes.Names].
func (a *Attributes) Notes(names []string) (notes []string) {
	var others []string
	for _, name := range a.columns {
		if !slices.Contains(names, name) {
			others = append(others, fmt.Sprintf("%.48q", attributePrefix+name))
		}
	}
	if len(others) > 0 {
		why := "neither a profile nor a live delivery has such an attribute: check the name, and pass the profiles of serve"
		if len(names) == attr.Max {
			why = fmt.Sprintf("a delivery has at most %d attributes", attr.Max)
		}
		notes = append(notes, fmt.Sprintf("the column %s was not read, because %s", strings.Join(others, ", "), why))
	}
	for _, name := range names {
		if a.cleared&(1<<slices.Index(a.columns, name)) != 0 && !a.clears[name] {
			notes = append(notes, fmt.Sprintf("the empty cells of %s%s were ignored, although events clear that attribute: "+
				"pass the profiles of serve, or for native events a profile with null_clears", attributePrefix, name))
		}
		if p := a.unreadable[name]; p != nil {
			notes = append(notes, fmt.Sprintf("%s%s was ignored in %s, such as %s",
				attributePrefix, name, humanize.Count(p.Count, "row"), strings.TrimSpace(p.first[0])))
		}
	}
	return notes
}

// Lacking returns the columns that the file would need for all attributes of the deployment, in alphabetical order.
func (a *Attributes) Lacking() (columns []string) {
	names := slices.Concat(slices.Collect(maps.Keys(a.clears)), slices.Collect(maps.Keys(a.seen)))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if !slices.Contains(a.columns, name) {
			columns = append(columns, attributePrefix+name)
		}
	}
	return columns
}
