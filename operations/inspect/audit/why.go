package audit

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"deliverystat/counting"
	"deliverystat/model"
)

// why explains the verdict on an event that was not rejected. The event has changed row to next.
func (x *Explanation) why(v counting.Verdict, row, next *model.Row, e *model.Event) string {
	note := ""
	if v.Detail != "" {
		note = "; " + v.Detail
	}
	key := counting.KeyOf(e)
	switch {
	case row == nil:
		return "it is the first event of the delivery" + note
	case x.settings.Restarts(row, next) && e.OccurredAt >= next.OpenedAt():
		return "it is stamped too long after the closing to continue that delivery" + note
	case x.rejoins(row, next):
		return "it shows that the delivery which closed earlier has continued, so no new delivery has started after all" + note
	case e.Correction.FromStream() && !hasEvent(next.Timeline, e.Status, e.OccurredAt):
		return "the delete yields, because the delivery was not live before it, or its row has only moved" + note
	case e.Correction.Recorded() && !hasEvent(next.Timeline, e.Status, e.OccurredAt):
		return "the correction yields to a real event, or belongs to an earlier delivery of the ID" + note
	case e.OccurredAt < next.OpenedAt():
		return "it belongs to an earlier delivery of the ID" + note
	case v.Result == counting.Duplicate:
		return "it is a duplicate of the newest event" + note
	case v.Result == counting.Stale && next.Correction().Marked() && e.OccurredAt > next.Latest.OccurredAt:
		return "the delivery stays removed, because the record does not have the field of the profile's setting removed" + note
	case v.Result == counting.Stale && e.Correction == nil && x.settings.Overrules(next, e.Status, e.OccurredAt) == counting.AsUnlisted:
		return "the profile does not list this status, so the outcome before it overrules it until another listed status follows" + note
	case v.Result == counting.Applied && row.Correction() == nil && x.settings.Overrules(next, row.Latest.Status, row.Latest.OccurredAt) == counting.AsUnlisted:
		return fmt.Sprintf("this outcome overrules the later %s, because the profile does not list that status%s", x.event(&row.Latest), note)
	case v.Result == counting.Stale && e.Correction == nil && x.settings.Overrules(next, e.Status, e.OccurredAt) == counting.ByProtection:
		return "a protected outcome overrules this live event, which only adds to the timeline" + note
	case v.Result == counting.Applied && row.Correction() == nil && x.settings.Overrules(next, row.Latest.Status, row.Latest.OccurredAt) == counting.ByProtection:
		return fmt.Sprintf("this outcome is protected, so it overrules %s%s", x.event(&row.Latest), note)
	case (v.Result == counting.Applied) != (x.settings.Compare(&key, &row.Latest) > 0) && hasReports(x.settings.Lifecycle, next):
		return fmt.Sprintf("%s is the latest event, because the log or the report orders changes, and their own times only date them%s", x.event(&next.Latest), note)
	case (v.Result == counting.Applied) != (x.settings.Compare(&key, &row.Latest) > 0):
		return fmt.Sprintf("%s is the latest event, because a removal holds against older events, and deletes and guessed closings yield%s", x.event(&next.Latest), note)
	case v.Result == counting.Applied:
		return fmt.Sprintf("it follows %s by %s%s", x.event(&row.Latest), x.decisive(&key, &row.Latest), note)
	}
	effect := "it only adds to the timeline or the attributes"
	if next == row {
		effect = "it changes nothing"
	}
	return fmt.Sprintf("%s is later by %s, so %s%s", x.event(&row.Latest), x.decisive(&key, &row.Latest), effect, note)
}

// isUsual reports whether an event simply begins or continues its delivery. The event has changed row to next.
func (x *Explanation) isUsual(v counting.Verdict, row, next *model.Row, e *model.Event) bool {
	if v.Result != counting.Applied || v.Detail != "" || x.rejoins(row, next) {
		return false
	}
	return row == nil || !x.settings.Restarts(row, next) && e.OccurredAt > row.Latest.OccurredAt && next.Latest.OccurredAt == e.OccurredAt
}

// rejoins reports whether the delivery of row, which may be nil, is in next a part of the previous delivery of its ID.
func (x *Explanation) rejoins(row, next *model.Row) bool {
	return row != nil && next.OpenedAt() < row.OpenedAt() && x.settings.Reused(row) && !x.settings.Reused(next)
}

// hasReports reports whether row has events that are ordered by their reports.
func hasReports(l *model.Lifecycle, row *model.Row) bool {
	var h model.History
	return l.ReadHistory(row.History, &h) == nil && len(h.Reports) > 0
}

// whyStillEnded explains an event that adds nothing to an ending.
func (x *Explanation) whyStillEnded(ending *model.Row) string {
	return fmt.Sprintf("the delivery ended as %s at %s, and the event adds nothing to its ending",
		x.settings.Lifecycle.Name(ending.Latest.Status), counting.FormatTime(x.settings.ClosedAt(ending)))
}

// whyRestarted explains a new delivery. inherited is the result of [Explanation.inherited].
func (x *Explanation) whyRestarted(row *model.Row, inherited string) string {
	return fmt.Sprintf("it starts at %s, more than allowed-lateness %s after the ID's previous delivery closed, and inherits %s",
		counting.FormatTime(row.OpenedAt()), x.settings.Lateness, cmp.Or(inherited, "nothing"))
}

// inherited names the values that a return has taken from the previous delivery when e has changed row to next, or
// returns "". row and next may be nil.
func (x *Explanation) inherited(row, next *model.Row, e *model.Event) string {
	l := x.settings.Lifecycle
	isFirst := func(t model.StatusTimes) bool { return t.Status == l.First() }
	if row == nil || next == nil || !l.Return(e.Status) || next.OpenedAt() < row.OpenedAt() || slices.ContainsFunc(next.Timeline, isFirst) {
		return ""
	}
	var names []string
	restarts := x.settings.Restarts(row, next)
	for a := range model.NumDimensions {
		if next.Dimensions[a].Value != "" && e.Dimensions[a] == "" && (restarts || row.Dimensions[a].Value == "") {
			names = append(names, a.String())
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "the previous delivery's " + strings.Join(names, ", ") + ", because it is a return"
}

// event describes an event by its status and time.
func (x *Explanation) event(key *model.OrderKey) string {
	text := x.settings.Lifecycle.Name(key.Status) + " at " + counting.FormatTime(key.OccurredAt)
	if skew := x.settings.TerminalSkew; skew > 0 && x.settings.Lifecycle.Terminal(key.Status) {
		text += " (+ " + skew.String() + ")"
	}
	return text
}

// decisive names the first criterion of the order by which a and b differ.
func (x *Explanation) decisive(a, b *model.OrderKey) string {
	s := x.settings
	sequences := sequence(a) + ", " + sequence(b)
	differ := a.Sequence != b.Sequence || a.Sequenced() != b.Sequenced()
	switch {
	case s.Lifecycle.Final(a.Status) != s.Lifecycle.Final(b.Status):
		return "final status"
	case s.OrderBy == counting.BySequence && differ:
		return "sequence " + sequences
	case s.OrderTime(a.OccurredAt, a.Status) != s.OrderTime(b.OccurredAt, b.Status):
		return "event time"
	case differ:
		return "sequence " + sequences
	case a.Status != b.Status:
		return "lifecycle rank"
	case a.EventID != b.EventID:
		return fmt.Sprintf("event ID %q, %q", a.EventID, b.EventID)
	}
	return "content hash"
}

func sequence(key *model.OrderKey) string {
	if !key.Sequenced() {
		return "none"
	}
	return strconv.FormatInt(key.Sequence, 10)
}

func (x *Explanation) whyAbandoned(row *model.Row, st counting.RowState, at counting.StreamTime) string {
	since := counting.FormatTime(st.ClosedAt - int64(x.settings.AbandonAfter))
	if row.Schedule.Times().StartsAt == counting.ActiveAt(row) {
		since = "its scheduled start, " + since
	}
	return fmt.Sprintf("no event since %s, and the partition's stream time, %s, is more than abandon-after %s past it",
		since, counting.FormatTime(at.Time), x.settings.AbandonAfter)
}

func (x *Explanation) whyEvicted(st counting.RowState, at counting.StreamTime) string {
	if st.Removed {
		return fmt.Sprintf("its removal was remembered until %s, and the partition's stream time is %s", counting.FormatTime(st.Due), counting.FormatTime(at.Time))
	}
	if s := x.settings; st.Status == s.Lifecycle.Abandoned() && s.RememberEndings > s.Lateness {
		return fmt.Sprintf("it was abandoned at %s, and the partition's stream time, %s, is more than remember-endings %s past that",
			counting.FormatTime(st.ClosedAt), counting.FormatTime(at.Time), s.RememberEndings)
	}
	setting := "allowed-lateness"
	if x.settings.KeepsClosed() > x.settings.Lateness {
		setting = "keep-closed"
	}
	return fmt.Sprintf("it closed at %s, and the partition's stream time, %s, is more than %s %s past that; the eviction watermark is %s",
		counting.FormatTime(st.ClosedAt), counting.FormatTime(at.Time), setting, x.settings.KeepsClosed(), counting.FormatTime(at.Watermark))
}
