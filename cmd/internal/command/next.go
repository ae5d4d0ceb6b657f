package command

import (
	"strings"
	"time"

	"deliverystat/internal/humanize"
)

// ExportFile is the name that the manual and the printed commands give an export of the database.
const ExportFile = "export.csv"

// ExportNote follows a printed command that has [ExportFile].
const ExportNote = ExportFile + " is a current export of your database, as in docs/how-to/compare-with-the-database.md."

// PinnedTime returns the argument with which a later command gets the same time from a flag. text is the value of the
// flag, and at is what it has meant. The result is nil unless text is a duration, which would mean a later time by then.
func PinnedTime(flag, text string, at time.Time) []string {
	if _, err := humanize.Ago(strings.TrimSpace(text), at); err != nil {
		return nil
	}
	return []string{"--" + flag + "=" + at.UTC().Format(time.RFC3339Nano)}
}
