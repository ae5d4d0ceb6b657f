package corrections

import (
	"maps"
	"slices"
	"strings"

	"deliverystat/model"
)

// TextCheck finds IDs and other text of a file that a database client has changed. The file alone cannot show
// that, so it compares with the table.
type TextCheck struct {
	index   *Index
	damaged map[string]int32 // text that no event has carried so far, with its first line
	twins   map[int32]string // by the number of a delivery of the file: another spelling of its ID that the table has
}

// NewTextCheck returns the check of a file, whose deliveries are in index.
func NewTextCheck(file *File, index *Index) *TextCheck {
	return &TextCheck{index: index, damaged: maps.Clone(file.damaged), twins: map[int32]string{}}
}

// Find is [Index.Find] for a row or an ending of the table, which it also checks. row may be nil.
func (c *TextCheck) Find(id string, row *model.Row) (i int32, found bool) {
	i, found = c.index.Find(id)
	if row == nil {
		return i, found
	}
	if len(c.damaged) > 0 && row.Corrections == "" { // an earlier correction may have stored damaged text
		delete(c.damaged, id)
		delete(c.damaged, row.RawStatus)
		for a := range row.Dimensions {
			delete(c.damaged, row.Dimensions[a].Value)
		}
	}
	if !found && i >= 0 {
		if mark := row.Correction(); mark != nil && mark.Kind == model.CorrectionRemove {
			delete(c.twins, i)
		} else {
			c.twins[i] = strings.Clone(id)
		}
	}
	return i, found
}

// Spelling rejects a file that has a delivery of the table under another spelling of its ID. Merging the two
// could join different deliveries, and adding it would count one twice. inTable reports whether the table also has
// the spelling of the file.
func (c *TextCheck) Spelling(inTable func(i int32) bool) *Refusal {
	pairs := slices.DeleteFunc(slices.Sorted(maps.Keys(c.twins)), func(i int32) bool {
		return inTable(i) || c.index.caseMatters && differOnlyInCase(c.index.row(i).ID(), c.twins[i])
	})
	if len(pairs) == 0 {
		return nil
	}
	row, twin := c.index.row(pairs[0]), c.twins[pairs[0]]
	fix := "export the IDs as text, spelled as in the events"
	switch {
	case strings.TrimLeft(twin, "0") == row.ID():
		fix = "the export lost leading zeros; in a spreadsheet, import the column as text"
	case strings.TrimSpace(twin) == row.ID():
		fix = "the events have blanks around the ID, which a table loses unless only they are quoted; export JSON, or CSV with FORCE_QUOTE (delivery_id)"
	}
	return GuardIDs.Refuse("%d deliveries would be counted twice: line %d has the delivery ID %q, but the table has %q; %s",
		len(pairs), row.Line, row.ID(), twin, fix)
}

// QuestionMarks rejects a file in which a client has replaced characters.
func (c *TextCheck) QuestionMarks() *Refusal {
	if len(c.damaged) == 0 {
		return nil
	}
	first := slices.MinFunc(slices.Sorted(maps.Keys(c.damaged)), func(a, b string) int { return int(c.damaged[a] - c.damaged[b]) })
	return GuardQuestionMarks.Refuse("line %d has the text %q, which no event has, so the database client has probably replaced characters: "+
		"export in UTF-8, with mysql --default-character-set=utf8mb4 or NLS_LANG=.AL32UTF8, for example", c.damaged[first], first)
}
