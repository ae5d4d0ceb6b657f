package terminal

import (
	"regexp"
	"strings"
	"time"
)

// The messages of a report also appear in JSON, in responses and in dead letters, where times are in RFC 3339 and in UTC.
// So only the printer puts them into the reader's zone.

// wordOrQuotation matches a quoted text as a whole, because that is the user's text and must not change.
var wordOrQuotation = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|[^\s"()\[\]]+`)

// inZone puts each word of a message that is a time in RFC 3339 into the zone of p. In UTC, the Z names the zone.
func (p *Printer) inZone(message string) string {
	if !strings.Contains(message, ":") { // as in most cells
		return message
	}
	return wordOrQuotation.ReplaceAllStringFunc(message, func(word string) string {
		stamp := strings.TrimRight(word, ".,:;")
		at, err := time.Parse(time.RFC3339, stamp)
		if err != nil {
			return word
		}
		layout := "2006-01-02 15:04:05.999999999 MST"
		if p.Zone.String() == "UTC" {
			layout = time.RFC3339Nano
		}
		return at.In(p.Zone).Format(layout) + word[len(stamp):]
	})
}

// Minute formats a time without its seconds, with the name of the zone.
func (p *Printer) Minute(at time.Time) string { return at.In(p.Zone).Format("2006-01-02 15:04 MST") }
