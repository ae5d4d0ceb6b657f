package corrections

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"deliverystat/codecs/samples"
	"deliverystat/model"
)

// damagedRows counts the rows of an export in which bytes that are not UTF-8 have made a value unusable.
type damagedRows struct {
	count     int
	firstLine int64
}

func hasReplacement(text string) bool { return strings.ContainsRune(text, utf8.RuneError) }

// acceptDamaged reports whether a record that is not UTF-8 can still be used, and accounts for it. e is its event.
// Damage in a column that is not read does no harm. An export can do without a damaged dimension or attribute, which
// is then not compared. An import would lose that value.
func (f *rowReader) acceptDamaged(r *samples.Record, e *model.Event) bool {
	inValue := slices.ContainsFunc(e.Dimensions[:], hasReplacement) ||
		slices.ContainsFunc(f.columns.attributes, func(cell attributeCell) bool { return hasReplacement(cell.value.Str) })
	if hasReplacement(e.DeliveryID+e.RawStatus+e.EventID) || inValue && f.format.Import {
		f.Invalid.addFault(r.Place.Line(), "%s", samples.NotUTF8)
		return false
	}
	if inValue {
		f.damagedRows.add(r)
	}
	for a, value := range e.Dimensions {
		if hasReplacement(value) {
			id := strings.Clone(e.DeliveryID)
			e.Dimensions[a], f.Unread[id] = "", append(f.Unread[id], f.columns.names[columnDimensions+column(a)])
		}
	}
	return true
}

// noteIgnoredDamage accounts for a record that is not UTF-8 and that the profile ignores, perhaps for that very reason.
func (f *rowReader) noteIgnoredDamage(r *samples.Record) {
	if f.format.Import {
		f.Invalid.addFault(r.Place.Line(), "%s", samples.NotUTF8)
		return
	}
	f.Ignored++
	f.damagedRows.add(r)
}

func (d *damagedRows) add(r *samples.Record) {
	d.count++
	d.firstLine = cmp.Or(d.firstLine, r.Place.Line())
}

// check returns an error if more than 1% of the rows are damaged, because the comparison would then prove too little.
func (d *damagedRows) check(rows int) error {
	if 100*d.count <= rows {
		return nil
	}
	return fmt.Errorf("in %d of %d rows, such as line %d, %s", d.count, rows, d.firstLine, samples.NotUTF8)
}
