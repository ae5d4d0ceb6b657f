package proposal

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/commands/trial"
	"deliverystat/internal/domain/samples"
	"deliverystat/processors"
)

// result is the outcome of counting the sample with a profile.
type result struct {
	*trial.Trial
	profileErr      error // the profile does not parse
	summary         samples.Summary
	events, ignored int
	unknown         []string // statuses
	disordered      int      // deliveries whose status is not that of their last record
}

// decode decodes the kept records with a profile, until each returns false. As in a source topic, keys are
// ignored unless the profile names them.
func (s *Sample) decode(p *codecs.Profile, each func(*row, *codecs.Decoded) bool) {
	d, err := p.NewDecoder(codecs.FormatAuto)
	if err != nil {
		return
	}
	d = d.AnyKey()
	began := time.Now().UnixNano()
	var out codecs.Decoded
	for i, more := 0, true; i < len(s.rows) && more; i++ {
		record := s.rows[i].record.AsWritten()
		if s.rows[i].record.Time == 0 {
			record.Timestamp = began + int64(i) // in the order of the lines
		}
		d.DecodeAll(&record, &out, func(codecs.Element) { more = each(&s.rows[i], &out) })
	}
}

// replay counts the sample with the profile in text.
func (s *Sample) replay(text string) *result {
	settings := processors.DefaultSettings()
	r := &result{Trial: trial.New(settings)}
	p, err := codecs.ParseProfile([]byte(text))
	if r.profileErr = err; err != nil {
		return r
	}
	settings.Lifecycle = p.Lifecycle()
	first, last := map[string]codecs.Status{}, map[string]codecs.Status{}
	var previous *row
	s.decode(p, func(one *row, out *codecs.Decoded) bool {
		switch e, verdict := &out.Event, settings.ValidateEvent(out, one.record.AsWritten().Timestamp, false); {
		case verdict.Reason != "":
			r.summary.Refuse(verdict.Reason, one.record.Place, verdict.Detail)
		case out.Outcome == codecs.IsIgnored:
			r.ignored++
		default:
			r.events++
			r.Add(e)
			if e.Status == codecs.Unknown && e.RawStatus != "" && len(r.unknown) < 10 && !slices.Contains(r.unknown, e.RawStatus) {
				r.unknown = append(r.unknown, e.RawStatus)
			}
			_, known := first[e.DeliveryID]
			if !known {
				first[e.DeliveryID] = e.Status
			}
			if last[e.DeliveryID] = e.Status; one == previous && known { // the order within a record says nothing
				last[e.DeliveryID] = r.Status(e.DeliveryID)
			}
			previous = one
		}
		return true
	})
	notFirst, notLast := 0, 0
	for id := range last {
		if r.Status(id) != first[id] {
			notFirst++
		}
		if r.Status(id) != last[id] {
			notLast++
		}
	}
	// A file may have its newest records first, but then no delivery is left at the first status.
	if r.disordered = notLast; notFirst < notLast && r.Closed() > 0 {
		r.disordered = notFirst
	}
	return r
}

// comments returns the counts, and a question for each sign that they are wrong.
func (r *result) comments() string {
	var b strings.Builder
	ask := func(format string, args ...any) { b.WriteString("# ? " + oneLine(fmt.Sprintf(format, args...)) + "\n") }
	if r.profileErr != nil {
		ask("%v", r.profileErr)
		return b.String()
	}
	fmt.Fprintf(&b, "# With this profile, the sample has %d events, %d ignored and %d rejected records, and counts as\n#   %s\n",
		r.events, r.ignored, r.summary.Refused(), r.Counts())
	var rejected strings.Builder
	_, _ = r.summary.WriteTo(&rejected) // a strings.Builder does not fail
	for line := range strings.Lines(rejected.String()) {
		ask("Rejected in the sample: %s", strings.TrimSpace(line))
	}
	if r.events == 0 {
		ask("No record is counted. Are the paths and filters right?")
	}
	if len(r.unknown) > 0 {
		ask("The statuses %q are counted as %s. What do they mean? Add aliases, or ignore them with except.", r.unknown, codecs.UnknownName)
	}
	if reopened := r.Reopened(); reopened != "" {
		ask("%s.", reopened)
	}
	if 5*r.disordered > r.Deliveries() {
		ask("%d deliveries do not have the status of their last record. Is occurred_at the time of the status, and delivery_id that of one delivery?", r.disordered)
	}
	return b.String()
}

// builtin returns the built-in profile that decodes nearly all of the sample and knows its statuses, or "".
func (s *Sample) builtin() string {
	for _, name := range codecs.BuiltinProfiles() {
		p, _ := codecs.BuiltinProfile(name) // it is one of them
		events, other := 0, 0
		s.decode(p, func(r *row, out *codecs.Decoded) bool {
			if out.Outcome == codecs.IsEvent && out.Event.Status != codecs.Unknown {
				events++
			} else if out.Outcome != codecs.IsIgnored && len(r.values) > 0 { // no profile reads what is not JSON
				other++
			}
			return other < 100+events // give up on a profile that does not fit
		})
		if events > 0 && other*5 <= events {
			return name
		}
	}
	return ""
}

// suffices reports whether a built-in profile does all that the one of w would do.
func (s *Sample) suffices(name string, w *writer) bool {
	if p, _ := codecs.BuiltinProfile(name); p.Maps() {
		return true // it follows the vendor's documentation
	}
	return len(w.filters) == 0 && w.roles.idPart == nil && w.roles.statusPart == nil &&
		!slices.ContainsFunc(w.sample.statusesOf(w.roles), func(one *status) bool { return one.demoted })
}
