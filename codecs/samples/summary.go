package samples

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/input"
	"deliverystat/internal/humanize"
	"deliverystat/model"
)

// Summary reports the outcomes of a file's records, with one line per reason. The zero value is
// ready for use.
type Summary struct {
	rejected counts[model.Reason]
	unknown  counts[string] // statuses, by the name that was sent

	repaired  counts[string] // optional fields, by name and action
	shortened count          // delivery IDs that lost digits
}

// count is the number of occurrences, and the first of them.
type count struct {
	n      int
	first  Place
	detail string
}

func (c *count) add(at Place, detail string) {
	if c.n++; c.n == 1 || at < c.first {
		c.first, c.detail = at, detail
	}
}

// counts holds a count for each key. The zero value is ready for use.
type counts[K cmp.Ordered] map[K]*count

func (m *counts[K]) add(key K, at Place, detail string) {
	if *m == nil {
		*m = counts[K]{}
	}
	if (*m)[key] == nil {
		(*m)[key] = &count{}
	}
	(*m)[key].add(at, detail)
}

// Reject records a rejected record and its reason.
func (s *Summary) Reject(reason model.Reason, at Place, detail string) {
	s.rejected.add(reason, at, detail)
}

// maxUnknown limits the distinct status names, in case the mapped field is unique per event.
const maxUnknown = 10_000

// Delivery notes the delivery of an event, to warn of IDs that a spreadsheet shortened.
func (s *Summary) Delivery(id string, at Place) {
	if IsShortened(id) {
		s.shortened.add(at, strings.Clone(id))
	}
}

// Event records the findings about an accepted event.
func (s *Summary) Event(out *input.Decoded, at Place) {
	s.Delivery(out.Event.DeliveryID, at)
	if sent := out.Event.RawStatus; out.Event.Status == model.Unknown && sent != "" && (s.unknown[sent] != nil || len(s.unknown) < maxUnknown) {
		s.unknown.add(strings.Clone(sent), at, "")
	}
	for field, action := range out.Repairs.All() {
		s.repaired.add(field+" was "+action, at, whyRepaired(out, field, action))
	}
}

func whyRepaired(out *input.Decoded, field, action string) string {
	switch isTime := field == "promised_by" || field == "starts_at" || field == "closed_at"; {
	case isTime && action == "dropped":
		return out.Detail
	case isTime:
		return fmt.Sprintf("it is more than %d days after the event time", model.MaxStartAhead/(24*time.Hour))
	case action == "dropped":
		return "it is not text or an integer; for a Debezium decimal, set decimal.handling.mode=string"
	}
	return "it has control characters or more than 256 bytes"
}

// Rejected returns the number of rejected records.
func (s *Summary) Rejected() (total int) {
	for _, c := range s.rejected {
		total += c.n
	}
	return total
}

// UnknownStatuses returns how many names were sent that the profile does not know.
func (s *Summary) UnknownStatuses() int { return len(s.unknown) }

// WriteTo implements io.WriterTo. It lists the most frequent findings first.
func (s *Summary) WriteTo(w io.Writer) (int64, error) {
	var b strings.Builder
	for _, rejection := range s.rejections() {
		b.WriteString("    " + rejection + "\n")
	}
	if heading, statuses := s.unknownStatuses(); len(statuses) > 0 {
		b.WriteString(heading + "\n    " + strings.Join(statuses, "\n    ") + "\n")
	}
	for _, note := range s.notes() {
		b.WriteString(note + "\n")
	}
	n, err := io.WriteString(w, b.String())
	return int64(n), err
}

// Findings returns what WriteTo lists, as texts that can each be read alone.
func (s *Summary) Findings() (all []string) {
	for _, rejection := range s.rejections() {
		all = append(all, "Records are rejected as "+rejection)
	}
	if heading, statuses := s.unknownStatuses(); len(statuses) > 0 {
		all = append(all, heading+" "+strings.Join(statuses, "; "))
	}
	return append(all, s.notes()...)
}

func (s *Summary) rejections() (all []string) {
	for _, reason := range byCount(s.rejected) {
		c := s.rejected[reason]
		text := fmt.Sprintf("%s: %d, the first in %s: %s", reason, c.n, c.first, c.detail)
		if reason == model.Future {
			text += "; if these are local times, set zone in the profile. But zone never overrides a Z or an offset: " +
				"if that is wrong, correct the producer, or use the record timestamps with occurred_at: $record"
		}
		all = append(all, text)
	}
	return all
}

func (s *Summary) unknownStatuses() (heading string, statuses []string) {
	const maxListed = 20
	names := byCount(s.unknown)
	for _, name := range names[:min(len(names), maxListed)] {
		statuses = append(statuses, fmt.Sprintf("%q: %d, the first in %s", name, s.unknown[name].n, s.unknown[name].first))
	}
	return fmt.Sprintf("Unrecognized statuses are counted as %s (%d of them), unless they follow an outcome; map them in a profile (--profile, see profile propose):",
		model.UnknownName, len(s.unknown)), statuses
}

func (s *Summary) notes() (all []string) {
	for _, what := range byCount(s.repaired) {
		c := s.repaired[what]
		all = append(all, fmt.Sprintf("Note: %s in %s, the first in %s: %s.", what, humanize.Count(c.n, "event"), c.first, c.detail))
	}
	if c := s.shortened; c.n > 0 {
		all = append(all, fmt.Sprintf("Warning: the delivery IDs of %s were shortened by a spreadsheet, the first in %s to %q. "+
			"Different deliveries with the same short ID are counted as one. %s.", humanize.Count(c.n, "event"), c.first, c.detail, UnshortenAdvice))
	}
	return all
}

func byCount[K cmp.Ordered](counts map[K]*count) []K {
	return slices.SortedFunc(maps.Keys(counts), func(a, b K) int {
		return cmp.Or(cmp.Compare(counts[b].n, counts[a].n), cmp.Compare(a, b))
	})
}

// Why returns the reason why the value of a record is not JSON. It returns "" for JSON, and for a binary value, which the
// decoder explains.
func (r *Record) Why() string {
	if r.Fault != "" || r.TooLong || input.IsBinary(r.Value) {
		return r.Fault
	}
	var syntax *json.SyntaxError
	if !errors.As(json.Unmarshal(r.Value, new(json.RawMessage)), &syntax) {
		return ""
	}
	if clientError.Match(r.Value) {
		return fmt.Sprintf("the database client has printed an error, so the file is incomplete: %.200q", r.Value)
	}
	text := syntax.Error()
	switch at := r.Value[:min(int(syntax.Offset), len(r.Value))]; {
	case strings.Contains(text, `'\''`):
		return text + "; JSON strings need double quotes (in Python, use json.dumps instead of print)"
	case strings.Contains(text, "'}' looking for beginning of object key"), strings.Contains(text, "']' looking for beginning of value"):
		return text + "; remove the trailing comma"
	case strings.HasSuffix(string(at), "/"), strings.HasSuffix(string(at), "#"):
		return text + "; JSON has no comments"
	case strings.HasSuffix(string(at), "N"), strings.HasSuffix(string(at), "I"):
		return text + "; JSON has no NaN, None or Infinity: use null"
	}
	return text
}

// shortened is how spreadsheets write a long number, some with a decimal comma.
var shortened = regexp.MustCompile(`^[1-9]([.,][0-9]+)?E\+[0-9]{2,3}$`)

// IsShortened reports whether text is a long number of which a spreadsheet has kept the
// first digits only, as in 6.01234E+12. Many numbers become the same text.
func IsShortened(text string) bool {
	return strings.Contains(text, "E+") && shortened.MatchString(text)
}

// UnshortenAdvice says how to get all digits of such numbers.
const UnshortenAdvice = "In the spreadsheet, format the column as text before importing the numbers, or as a number without decimals, and save the file again"
