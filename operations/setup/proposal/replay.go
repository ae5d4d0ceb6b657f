package proposal

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"deliverystat/codecs/changeevent"
	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/counting"
	"deliverystat/model"
	"deliverystat/operations/setup/trial"
)

// decode decodes the examined records with a profile, and calls each for every result. It stops after the record for
// which each returns false. As with --sources, record keys are ignored unless the profile names them.
func (s *Sample) decode(p *input.Profile, each func(*samples.Record, *input.Decoded) bool) {
	s.decodeWith(decoderOf(p), each)
}

func decoderOf(p *input.Profile) *input.Decoder {
	d, _ := p.NewDecoder(input.FormatAuto) // the format is valid
	return d.AnyKey()
}

func (s *Sample) decodeWith(d *input.Decoder, each func(*samples.Record, *input.Decoded) bool) {
	began := time.Now().UnixNano()
	var out input.Decoded
	var trace changeevent.Trace // tells a lone tombstone from one that follows its delete
	for i, more := 0, true; i < len(s.examined) && more; i++ {
		record := s.examined[i].AsWritten()
		record.Trace = &trace
		trace.Begin()
		if s.examined[i].Time == 0 {
			record.Timestamp = began + int64(i) // in the order of the lines
		}
		d.DecodeAll(&record, &out, func(input.Element) { more = each(&s.examined[i], &out) })
	}
}

// try counts the sample with the profile written so far plus one more key, and yields the resulting deliveries. t has
// the time settings that the key needs.
func (w *writer) try(key, value string, t timeFormat) iter.Seq[trial.Delivery] {
	more := writer{sample: w.sample, roles: w.roles}
	more.line("  %s: %s", key, value)
	more.settings(w.format.with(t))
	p, err := input.ParseProfile([]byte(w.profile(more.String())))
	if err != nil {
		return func(func(trial.Delivery) bool) {} // writer.finish reports the error
	}
	counted := trial.New(trial.SettingsOf(p))
	w.sample.decode(p, func(_ *samples.Record, out *input.Decoded) bool {
		if out.Outcome == input.IsEvent {
			counted.Add(&out.Event)
		}
		return true
	})
	return counted.Deliveries
}

// replayed is the result of counting a sample with a profile.
type replayed struct {
	comments string // YAML comments with the counts, and a question for each sign that the counts are wrong
	settings Settings
}

// replay counts the sample with a profile, and with the value of --abandon-after that it proposes.
func (s *Sample) replay(p *input.Profile, ordered bool) replayed {
	settings := trial.SettingsOf(p)
	result := s.replayWith(p, settings, ordered)
	if result.settings.AbandonAfter > settings.AbandonAfter {
		settings.AbandonAfter = result.settings.AbandonAfter
		result.comments = s.replayWith(p, settings, ordered).comments
	}
	return result
}

// replayWith counts the sample. If ordered is true, each delivery is expected to end in the status of its
// last record, and replayWith asks if more than a fifth of the deliveries do not.
func (s *Sample) replayWith(p *input.Profile, settings *counting.Settings, ordered bool) replayed {
	closing := map[string]bool{} // see Settings
	counted, events, ignored := trial.NewReview(settings), 0, 0
	first, last := map[string]model.Status{}, map[string]model.Status{}
	var summary samples.Summary
	var previous *samples.Record
	s.decode(p, func(one *samples.Record, out *input.Decoded) bool {
		switch e, verdict := &out.Event, settings.ValidateAsStated(out, one.AsWritten().Timestamp, false); {
		case verdict.Reason != "":
			verdict.Detail = cmp.Or(one.Fault, verdict.Detail)
			if len(s.origin.topics) > 1 {
				verdict.Detail = "topic " + one.Topic + ": " + verdict.Detail
			}
			summary.Reject(verdict.Reason, one.Place, verdict.Detail)
		case out.Outcome == input.IsIgnored:
			ignored++
		default:
			events++
			closing[one.Topic] = closing[one.Topic] || settings.Lifecycle.Terminal(e.Status)
			counted.Add(e)
			summary.Event(out, one.Place)
			if _, known := first[e.DeliveryID]; !known {
				first[e.DeliveryID] = e.Status
			}
			last[e.DeliveryID] = e.Status
			// The last event does not always decide the status. The order of events within one record means nothing,
			// and a delete from a change stream has no effect on a delivery that has closed or has a later event.
			// Nor need an event change a final or protected outcome. In all these cases, expect the counted status.
			status, l := counted.Status(e.DeliveryID), settings.Lifecycle
			if one == previous || e.Correction.FromStream() || l.Final(status) || l.Protection(status) > 0 {
				last[e.DeliveryID] = status
			}
			previous = one
		}
		return true
	})
	questions := append(summary.Findings(), counted.Findings(s.ids != nil && s.ids.severalParcels)...)
	questions = append(questions, counted.QuestionAboutAbandoned())
	if events == 0 {
		questions = append(questions, "No record is counted. Are the paths and filters right?")
	}
	for _, topic := range s.origin.topics {
		if _, hasEvents := closing[topic]; events > 0 && !hasEvents {
			questions = append(questions, "No record of topic "+topic+" is counted. Does that topic have steps of deliveries? "+
				"If so, list its paths and statuses in the profile.")
		}
	}
	questions = append(questions, s.origin.lostClosings(closing, settings.AbandonAfter)...)
	// A file may list its newest records first. Each delivery then ends in the status of its first record. That is
	// accepted only if some delivery has closed, because a wrong profile can also leave every delivery in its first
	// status.
	n := counted.Differing(last)
	if counted.Closed() > 0 {
		n = min(n, counted.Differing(first))
	}
	if ordered && 5*n > len(last) {
		questions = append(questions, fmt.Sprint(n, " deliveries do not have the status of their last record. Is occurred_at the time of the status, and delivery_id that of one delivery?"))
	}
	var comments strings.Builder
	fmt.Fprintf(&comments, "# With this profile, the sample has %d events, %d ignored and %d rejected records, and counts as\n#   %s\n", events, ignored, summary.Rejected(), counted.Counts())
	for _, question := range slices.DeleteFunc(questions, func(text string) bool { return text == "" }) {
		fmt.Fprintf(&comments, "# ? %s\n", oneLine(strings.TrimSpace(question)))
	}
	return replayed{comments.String(), Settings{
		Thresholds: counted.Thresholds(s.origin.now), Dimensions: counted.Dimensions(2), Filled: counted.Dimensions(1),
		Deliveries: len(last), Closing: closing, Unchanging: len(s.origin.topics) > 0 && counted.Unchanging(),
	}}
}

// lostClosings returns a question for each topic with terminal statuses that begins later than the other topics.
func (o *origin) lostClosings(closing map[string]bool, abandonAfter time.Duration) (questions []string) {
	since := o.now
	for _, t := range o.extents {
		if !t.Since.IsZero() && t.Since.Before(since) {
			since = t.Since
		}
	}
	for _, t := range o.extents {
		if warning := t.LostClosings(since, o.now, abandonAfter); warning != "" && closing[t.Name] {
			questions = append(questions, warning+". Can the topics get the same retention? "+
				"In a deployment, reconcile closes those deliveries.")
		}
	}
	return questions
}

// noteUnread counts a record that gave no row. A record with a key and no value is a tombstone. A record with a value
// may be unreadable; the first such record is kept for [Sample.whyUnread].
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

// whyUnread returns an error with the decoder's reason for rejecting the first unread record, if most records other
// than tombstones gave no row. Otherwise it returns nil. Callers use it to explain why no profile can be proposed.
func (s *Sample) whyUnread() error {
	if 2*s.unread <= s.records-s.tombstones {
		return nil
	}
	p, _ := input.BuiltinProfile(input.BuiltinProfileName) // it is part of the program
	var out input.Decoded
	decoderOf(p).Decode(new(s.firstUnread.AsWritten()), &out)
	why := cmp.Or(s.firstUnread.Fault, out.Detail)
	if why == "" {
		return nil
	}
	why = strings.Replace(why, "with --sources", "with --topic", 1) // the decoder advises the flag of serve
	return fmt.Errorf("%d of %d records cannot be read; the first, in %s: %s", s.unread, s.records, s.firstUnread.Place, oneLine(why))
}

// builtin returns the name of a built-in profile that decodes the sample and knows its statuses, or "". vendor reports
// whether that profile maps a vendor's format.
//
// Normally a profile must fit every record. A vendor's profile may miss one record for every five events, because it
// follows the vendor's documentation. Every profile gets that tolerance if no ID or no status could be inferred from
// the sample.
func (s *Sample) builtin(nothingInferred bool) (name string, vendor bool) {
	for _, name := range input.BuiltinProfiles() {
		p, _ := input.BuiltinProfile(name) // it is one of them
		events, other := 0, 0
		s.decode(p, func(_ *samples.Record, out *input.Decoded) bool {
			if out.Outcome == input.IsEvent && out.Event.Status != model.Unknown {
				if out.Event.Correction == nil || !p.Maps() { // a vendor's profile reads native corrections too
					events++
				}
			} else if out.Outcome != input.IsIgnored && out.Reason != model.Unreadable { // no profile reads what is not JSON
				other++
			}
			return other < 100+events // give up on a profile that does not fit
		})
		missesAreTolerated := other*5 <= events && (nothingInferred || p.Maps())
		if events > 0 && (other == 0 || missesAreTolerated) {
			return name, p.Maps()
		}
	}
	return "", false
}
