package service

import (
	"regexp"

	"deliverystat/health/warnings"
	"deliverystat/model"
)

// quoted matches what the verb %q prints.
var quoted = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// withoutDeliveryIDs returns the detail of w for probes and logs, which need no credential. Two types of warnings quote
// delivery IDs, and nothing else. The refusal of a comparison is stored as text, so its IDs are known only by their quotes.
func withoutDeliveryIDs(w *model.Warning) string {
	if w.Type != warnings.StreamTimeAhead && w.Type != warnings.DiffersFromDatabase {
		return w.Detail
	}
	return quoted.ReplaceAllLiteralString(w.Detail, "[redacted]")
}
