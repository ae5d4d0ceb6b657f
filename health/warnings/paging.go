package warnings

import (
	"slices"
	"strings"
	"time"

	"deliverystat/health/feed"
	"deliverystat/internal/humanize"
	"deliverystat/model"
)

// recentDoubt is how long most deliveries stay live without an event.
const recentDoubt = 7 * 24 * time.Hour

// notableStop is longer than the usual time between two events of a busy topic.
const notableStop = 5 * time.Minute

const compareAndRecord = "run " + reconcile + ", then record a comparison without differences " +
	"(the next run of your job, or without a job deliverystat reconcile FILE --as-of=now --record=once)"

// Muting returns the doubts for which new notifications are not safe: the newest of each cause and topic. It leaves
// out the stop for which notifications wait.
func Muting(f *Facts) []Doubt {
	var unread []string
	for _, t := range f.Cache.feeds(f).unread {
		unread = append(unread, t.Source)
	}
	c := CompletenessOf(f, unread...)
	return Newest(slices.DeleteFunc(Doubts(f, &c), func(d Doubt) bool {
		isDismissed := d.Acknowledged && !d.IsStop() // the acknowledgment of a stop ends only the wait
		isOld := !d.To.IsZero() && f.Now.Sub(d.To) > recentDoubt
		isAwaitedOrBrief := d.IsStop() && max(c.Until.Sub(d.From), c.UntilOf(d.Source).Sub(d.From)) < notableStop
		concernsFew := d.RefutedBy(f.Comparison.MostAgreedAt())
		return isDismissed || isOld || isAwaitedOrBrief || concernsFew
	}))
}

// Newest returns the doubt with the widest reach of each cause and topic, in the order of their first appearance.
func Newest(all []Doubt) (newest []Doubt) {
	for _, d := range all {
		i := slices.IndexFunc(newest, d.hasSameCauseAndTopic)
		switch {
		case i < 0:
			newest = append(newest, d)
		case d.outlasts(&newest[i]):
			newest[i] = d
		}
	}
	return newest
}

func (d *Doubt) hasSameCauseAndTopic(other Doubt) bool {
	return other.Type == d.Type && other.Source == d.Source && other.Reason == d.Reason && other.Field == d.Field
}

// outlasts reports whether d has no end, or a later one than other.
func (d *Doubt) outlasts(other *Doubt) bool {
	return d.To.IsZero() || !other.To.IsZero() && d.To.After(other.To)
}

// Widespread reports whether the doubt concerns at least half of the live deliveries, by their sample.
func (d *Doubt) Widespread(f *Facts) bool {
	if reach := d.Reach(); reach == UnknownRows || reach == RowsWithoutField || len(d.Rejected) > 0 {
		return false
	}
	if d.Listed > 0 { // at night, one lost closing can be most of the live deliveries
		return f.Comparison.LargeShare() && 2*int64(d.Listed) >= f.Comparison.Live
	}
	live := feed.Live(f.Counts.LastEvents)
	return d.To.IsZero() || live > 0 && 2*feed.LiveBefore(f.Counts.LastEvents, d.To) >= live
}

// Warning returns the doubt as a notification states it. The detail says what is not safe, why, and the remedy.
func (d *Doubt) Warning() model.Warning {
	w := model.Warning{Type: d.Type, Source: d.Source, Reason: d.Reason, Field: d.Field}
	values := valuesOf(&w)
	values["from"] = d.From.UTC().Format(time.RFC3339)
	cause, remedy := d.causeAndRemedy()
	return withText(w, d.scope()+" are not safe, because "+cause, remedy, values)
}

func (d *Doubt) scope() string {
	switch reach := d.Reach(); {
	case d.Listed+len(d.Rejected) > 0:
		return "notifications about up to " + humanize.Count(d.Listed+len(d.Rejected), "delivery")
	case reach == UnknownRows:
		return "notifications about deliveries in the status UNKNOWN"
	case reach == RowsWithoutField:
		return "notifications that depend on a missing " + d.Field
	case d.IsStop():
		return "notifications about the deliveries that depend on ${topic}"
	case d.To.IsZero():
		return "notifications"
	default:
		return "notifications about deliveries without an event since " + d.To.UTC().Format(time.RFC3339)
	}
}

func (d *Doubt) causeAndRemedy() (cause, remedy string) {
	const ofWarning = "of the warning ${type}"
	switch {
	case d.IsStop():
		return "it has had no event since ${from}", "unless it has closed, check its producer"
	case d.Type == SourceGap:
		return "${topic} stopped at ${from} and has sent no backlog", "have the producer send it, or " + compareAndRecord +
			"; or, if no events are missing, run ${acknowledge}"
	case isAboutDifferences(d.Type, d.Reason):
		return d.contradictionAndRemedy()
	case len(d.Rejected) > 0:
		return "rejected records give them another status", "a later event of a delivery ends its doubt; " +
			"to end all doubts, repair the records that deliverystat dead-letters list shows, or " + compareAndRecord
	case d.few:
		return ofWarning, "repair the rejected records, or, if they do not matter, run ${acknowledge}"
	case d.To.IsZero(), misreadsEvents(d.Type), d.Type == StreamTimeAhead:
		return ofWarning, "do what that warning says"
	default:
		return ofWarning, "do what that warning says; unless reread ends the warning, " + compareAndRecord
	}
}

func (d *Doubt) contradictionAndRemedy() (cause, remedy string) {
	remedy = d.caution + "to end all doubts, " + compareAndRecord
	if d.Listed > 0 {
		return "the last recorded export contradicts them", "the next status change of a delivery ends its doubt; " + remedy
	}
	return "the last recorded export contradicts too many deliveries to list them", remedy
}

// EffectOfAcknowledging says what the acknowledgment of some incidents does to notifications. It returns "" if those
// incidents make no notification unsafe. The result does not depend on whether f has the acknowledgment yet.
func EffectOfAcknowledging(f *Facts, chosen []model.Incident) string {
	before := *f
	before.Acknowledged = nil
	c := CompletenessOf(&before)
	var stop, few, many bool
	for _, d := range Doubts(&before, &c) {
		if slices.Contains(chosen, d.incident) {
			stop = stop || d.IsStop()
			few = few || d.few
			many = many || !d.few
		}
	}
	if stop {
		return "notifications no longer wait for the source, and those that depend on it are not safe while it is silent; " +
			"afterwards they are safe again, even if its events are lost"
	}
	var effects []string
	if few {
		effects = append(effects, "notifications that were not safe only because of a few rejected records "+
			"are raised again as safe, if their conditions still hold")
	}
	if many {
		effects = append(effects, "this cause no longer makes new notifications unsafe, so wrong counts can now cause "+
			"false pages; open notifications that are not safe are raised again only after a backlog, reread, "+
			"or a comparison: "+compareAndRecord)
	}
	return strings.Join(effects, "; otherwise, ")
}
