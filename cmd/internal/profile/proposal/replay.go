package proposal

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/samples"
	"deliverystat/cmd/internal/trial"
	"deliverystat/codecs"
	"deliverystat/internal/changeevent"
)

// decode decodes the kept records with a profile, until each returns false. As in a source topic, keys are
// ignored unless the profile names them.
func (s *Sample) decode(p *codecs.Profile, each func(*samples.Record, *codecs.Decoded) bool) {
	d, err := p.NewDecoder(codecs.FormatAuto)
	if err != nil {
		return
	}
	d, began := d.AnyKey(), time.Now().UnixNano()
	var out codecs.Decoded
	var trace changeevent.Trace // tells a lone tombstone from one that follows its delete
	for i, more := 0, true; i < len(s.examined) && more; i++ {
		record := s.examined[i].AsWritten()
		record.Trace = &trace
		trace.Begin()
		if s.examined[i].Time == 0 {
			record.Timestamp = began + int64(i) // in the order of the lines
		}
		d.DecodeAll(&record, &out, func(codecs.Element) { more = each(&s.examined[i], &out) })
	}
}

// try counts the sample with the profile so far and one more key, and yields its deliveries.
func (w *writer) try(key, value string, t timeFormat) iter.Seq[trial.Delivery] {
	more := writer{sample: w.sample, roles: w.roles}
	more.line("  %s: %s", key, value)
	more.settings(w.format.with(t))
	p, err := codecs.ParseProfile([]byte(w.profile(more.String())))
	if err != nil {
		return func(func(trial.Delivery) bool) {} // the replay reports it
	}
	counted := trial.New(trial.SettingsOf(p))
	w.sample.decode(p, func(_ *samples.Record, out *codecs.Decoded) bool {
		if out.Outcome == codecs.IsEvent {
			counted.Add(&out.Event)
		}
		return true
	})
	return counted.Deliveries
}

// replay counts the sample with the profile in text. It returns the number of deliveries, and comments with the
// counts and a question for each sign that they are wrong. ordered says that the last record of a delivery should have
// its status.
func (s *Sample) replay(text string, ordered bool) (deliveries int, comments string) {
	p, err := codecs.ParseProfile([]byte(text))
	if err != nil {
		return 0, "# ? " + oneLine(err.Error()) + "\n"
	}
	settings := trial.SettingsOf(p)
	counted, events, ignored := trial.NewReview(settings), 0, 0
	first, last := map[string]codecs.Status{}, map[string]codecs.Status{}
	var summary samples.Summary
	var previous *samples.Record
	s.decode(p, func(one *samples.Record, out *codecs.Decoded) bool {
		switch e, verdict := &out.Event, settings.ValidateEvent(out, one.AsWritten().Timestamp, false); {
		case verdict.Reason != "":
			summary.Refuse(verdict.Reason, one.Place, verdict.Detail)
		case out.Outcome == codecs.IsIgnored:
			ignored++
		default:
			events++
			counted.Add(e)
			summary.Event(out, one.Place)
			if _, known := first[e.DeliveryID]; !known {
				first[e.DeliveryID] = e.Status
			}
			last[e.DeliveryID] = e.Status
			// The order within a record says nothing, and a delete may yield.
			if one == previous || e.Correction.FromStream() {
				last[e.DeliveryID] = counted.Status(e.DeliveryID)
			}
			previous = one
		}
		return true
	})
	var findings strings.Builder
	_, _ = summary.WriteTo(&findings) // a strings.Builder does not fail
	questions := append(strings.Split(findings.String(), "\n"), counted.Findings()...)
	if events == 0 {
		questions = append(questions, "No record is counted. Are the paths and filters right?")
	}
	// A file may have its newest records first, but then no delivery is left at the first status.
	n := counted.Differing(last)
	if counted.Closed() > 0 {
		n = min(n, counted.Differing(first))
	}
	if ordered && 5*n > len(last) {
		questions = append(questions, fmt.Sprint(n, " deliveries do not have the status of their last record. Is occurred_at the time of the status, and delivery_id that of one delivery?"))
	}
	comments = fmt.Sprintf("# With this profile, the sample has %d events, %d ignored and %d rejected records, and counts as\n#   %s\n", events, ignored, summary.Refused(), counted.Counts())
	for _, question := range slices.DeleteFunc(questions, func(text string) bool { return text == "" }) {
		comments += "# ? " + oneLine(strings.TrimSpace(question)) + "\n"
	}
	return len(last), comments
}

// noteUnread counts a record without rows as a tombstone, or as one that may be unreadable.
func (s *Sample) noteUnread(record *samples.Record, rows []row) {
	switch {
	case len(rows) > 0:
	case len(record.Value) == 0 || string(record.Value) == "null":
		if len(record.Key) > 0 {
			s.tombstones++
		}
	default:
		if s.unread == 0 {
			s.firstUnread = *record
		}
		s.unread++
	}
}

// whyUnread returns why the decoder rejects the records, if most have no event. Otherwise it returns nil.
func (s *Sample) whyUnread() error {
	if 2*s.unread <= s.records-s.tombstones {
		return nil
	}
	p, _ := codecs.BuiltinProfile(codecs.BuiltinProfileName) // it is part of the program
	d, _ := p.NewDecoder(codecs.FormatAuto)                  // the format is valid
	var out codecs.Decoded
	d.AnyKey().Decode(new(s.firstUnread.AsWritten()), &out)
	why := cmp.Or(s.firstUnread.Fault, out.Detail)
	if why == "" {
		return nil
	}
	return fmt.Errorf("%d of %d records cannot be read; the first, in %s: %s", s.unread, s.records, s.firstUnread.Place, oneLine(why))
}

// builtin returns the built-in profile that decodes the sample and knows its statuses, or "". The profile of a vendor
// follows that vendor's documentation, so it may miss one record for every five events. Any profile may miss as many
// if alone is true, which means that the sample offers no alternative.
func (s *Sample) builtin(alone bool) (name string, vendor bool) {
	names := codecs.BuiltinProfiles()
	for _, name := range names {
		if slices.Contains(names, name+"-v2") {
			continue
		}
		p, _ := codecs.BuiltinProfile(name) // it is one of them
		events, other := 0, 0
		s.decode(p, func(_ *samples.Record, out *codecs.Decoded) bool {
			if out.Outcome == codecs.IsEvent && out.Event.Status != codecs.Unknown {
				events++
			} else if out.Outcome != codecs.IsIgnored && out.Reason != codecs.Unreadable { // no profile reads what is not JSON
				other++
			}
			return other < 100+events // give up on a profile that does not fit
		})
		missesAreTolerated := other*5 <= events && (alone || p.Maps())
		if events > 0 && (other == 0 || missesAreTolerated) {
			return name, p.Maps()
		}
	}
	return "", false
}
