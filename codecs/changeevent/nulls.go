package changeevent

import "github.com/tidwall/gjson"

// NullCheck finds out whether AWS DMS leaves out the columns that are null, as it does by default. The zero value is
// ready for use.
type NullCheck struct {
	hasRow, hasNull bool
}

// Add examines a change of any tool.
func (n *NullCheck) Add(c *Change) {
	if c.Tool != DMS || c.Row == "" || n.hasNull {
		return
	}
	n.hasRow = true
	n.hasNull = Columns(c.Row, func(_ string, value gjson.Result) bool { return value.Type == gjson.Null }) != "{}"
}

// Advice names the setting that sends nulls, if the changes are from AWS DMS and have no null. Otherwise it returns "".
func (n *NullCheck) Advice() string {
	if !n.hasRow || n.hasNull {
		return ""
	}
	return "no row from AWS DMS has a null: set IncludeNullAndEmpty on its endpoint, " +
		"or a restored row stays removed, and a cleared attribute keeps its value"
}
