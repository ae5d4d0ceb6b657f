package warnings

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"deliverystat/health/comparison"
	"deliverystat/model"
)

// The types of warnings.
const (
	EventsRefused      = "events_refused"
	EventsIgnored      = "events_ignored"
	EventsSkipped      = "events_skipped"
	EventsLost         = "events_lost"
	EventsMisplaced    = "events_misplaced"
	StreamTimeAhead    = "stream_time_ahead"
	EventTimeShifted   = "event_time_shifted"
	ProfileChanged     = "profile_changed"
	SettingsDiffer     = "settings_differ"
	UnknownStatuses    = "unknown_statuses"
	SourceSilent       = "source_silent"
	SourceGap          = "source_gap"
	FieldMissing       = "field_missing"
	SourceUnavailable  = "source_unavailable"
	SourceUnverified   = "source_unverified"
	InputRepartitioned = "input_repartitioned"
	BeforeData         = "before_data"
	ClosedInexact      = "closed_inexact"
	TooManyValues      = "too_many_values"
	UnknownValue       = "unknown_value"
	ValuesLeftOut      = "values_left_out"

	DiffersFromDatabase = "differs_from_database"
	SummariesIncomplete = "summaries_incomplete"
)

// Facts are the inputs from which a replica derives its warnings. Only Counts is required.
type Facts struct {
	Counts       *model.Counts
	Input        string // the name of the input topic, for advice
	OwnsInput    bool   // the input has its default name, so processors forward events with the wrong key or partition if they may
	Acknowledged func(*model.Incident) bool
	Calendar     *model.Calendar // see [GeneralCalendar]
	// ReadUntil returns the time up to which the counts reflect a topic, or the zero time if that is unknown. [Of] calls
	// it only for a topic that seems to have stopped, and nil means Now.
	ReadUntil     func(source string) time.Time
	Sources       []model.SourceStatus
	Removed       []model.Incident   // sources that no processor consumes any more
	Repartitioned error              // with the repair, if partitions were added to the input
	OtherSettings bool               // the table has other settings than the replica
	Comparison    *comparison.Record // nil if none was recorded
	Now           time.Time          // in the zone of the opening hours
	Cache         *Cache             // may be nil
}

func (f *Facts) acknowledged(in *model.Incident) bool {
	return f.Acknowledged != nil && f.Acknowledged(in)
}

func (f *Facts) readUntil(t *model.TopicLedger) time.Time {
	if f.ReadUntil == nil {
		return f.Now
	}
	return f.ReadUntil(t.Source).In(f.Now.Location())
}

// Of returns the warnings in a stable order. Their texts change only when the facts do, since they
// are part of entity tags.
func Of(f *Facts) []model.Warning {
	return append(Recorded(f, f.active), ofConditions(f)...)
}

// active reports whether no acknowledgment of an incident is in force.
func (f *Facts) active(in *model.Incident) bool {
	// The closed window stays in the wrong place for as long as stream time is ahead.
	stillAhead := in.Cause == model.CauseFutureEvent && in.At > f.Now.UnixNano()
	return stillAhead || !f.acknowledged(in)
}

// ofConditions returns the warnings that cannot be acknowledged.
func ofConditions(f *Facts) (all []model.Warning) {
	if w, ok := ofDifferentSources(f); ok {
		all = append(all, w)
	}
	if f.OtherSettings {
		all = append(all, Described(model.Warning{Type: SettingsDiffer, Reason: "table"}, nil))
	}
	if w, ok := ofUnknown(f); ok {
		all = append(all, w)
	}
	for i := range f.Sources {
		if w, ok := ofSource(&f.Sources[i], f.Now); ok {
			all = append(all, w)
		}
	}
	if f.Repartitioned != nil {
		all = append(all, Described(model.Warning{Type: InputRepartitioned}, map[string]string{"error": f.Repartitioned.Error()}))
	}
	if f.Counts.ClosedInexact {
		all = append(all, Described(model.Warning{Type: ClosedInexact}, nil))
	}
	return all
}

const (
	// differGrace is longer than a rolling restart that changes the sources.
	differGrace = 15 * time.Minute
	// disjointGrace applies if two processors have no source in common, because each second then mixes the counts of
	// two deployments. It only covers the recovery of the partitions after all processors were restarted at once.
	disjointGrace = 20 * time.Second
)

func ofDifferentSources(f *Facts) (model.Warning, bool) {
	grace, advice := differGrace, restartOtherSources
	if f.Counts.Disjoint {
		grace, advice = disjointGrace, stopOtherDeployment
	}
	since := time.Unix(0, f.Counts.DifferSince)
	if f.Counts.DifferSince == 0 || f.Now.Sub(since) < grace {
		return model.Warning{}, false
	}
	values := map[string]string{"since": since.UTC().Format(time.RFC3339), "advice": advice}
	return Described(model.Warning{Type: SettingsDiffer, Reason: "sources"}, values), true
}

func roundShare(share float64) float64 { return math.Ceil(share*100) / 100 }

const (
	// unknownPercent of the live deliveries in UNKNOWN are notable, if they are at least
	// unknownCount or half of all.
	unknownPercent = 5
	unknownCount   = 3
	// So are unknownLasting that have had one name for an hour: it is probably a new terminal status, whose share grows slowly.
	unknownLasting = 10
	unknownNames   = 20 // that a warning lists
)

func ofUnknown(f *Facts) (model.Warning, bool) {
	var live, unknown int64
	for _, c := range f.Counts.All.Counts {
		if live += c.Live; c.Status == "UNKNOWN" {
			unknown = c.Live
		}
	}
	lasting := slices.ContainsFunc(f.Counts.Unknown, func(n model.UnknownStatus) bool { return n.Lasting >= unknownLasting })
	if unknown <= 0 || !lasting && (100*unknown < unknownPercent*live || unknown < unknownCount && 2*unknown < live) {
		return model.Warning{}, false
	}
	w := model.Warning{Type: UnknownStatuses, Count: unknown, Share: math.Ceil(float64(100*unknown)/float64(live)) / 100}
	w.Statuses = UnknownNames(f.Counts)
	return Described(w, map[string]string{"live": strconv.FormatInt(live, 10), "names": InParentheses(w.Statuses)}), true
}

// UnknownNames returns the most frequent names that producers have sent for the live deliveries in UNKNOWN.
func UnknownNames(c *model.Counts) (names []string) {
	for _, n := range c.Unknown[:min(len(c.Unknown), unknownNames)] {
		names = append(names, n.Name)
	}
	return names
}

// InParentheses returns a space and some quoted names in parentheses, or "" if there are none.
func InParentheses(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return " (" + list(names, strconv.Quote) + ")"
}

// unassignedGrace covers the time in which a new consumer group forms. Responses are stale
// meanwhile. It does not apply after a stall, whose warning would disappear in the middle of an outage.
const unassignedGrace = 15 * time.Second

func ofSource(s *model.SourceStatus, now time.Time) (model.Warning, bool) {
	w := model.Warning{Type: SourceUnavailable, Source: s.Topic, Reason: string(s.State)}
	switch {
	case s.State == model.SourceUnauthorized:
		w.Type = SourceUnverified
	case s.State == model.SourceNotFound, s.State == model.SourceStalled:
	case s.State == model.SourceUnassigned && (now.Sub(s.Since) >= unassignedGrace || s.Previous == model.SourceStalled):
	default:
		return w, false
	}
	return Described(w, map[string]string{"partitions": list(s.Partitions, func(p int32) string { return strconv.Itoa(int(p)) })}), true
}

// maxListed is how many items a detail names.
const maxListed = 6

func list[T any](items []T, format func(T) string) string {
	var texts []string
	for _, item := range items[:min(len(items), maxListed)] {
		texts = append(texts, format(item))
	}
	if len(items) > maxListed {
		return fmt.Sprintf("%s and %d more", strings.Join(texts, ", "), len(items)-maxListed)
	}
	return strings.Join(texts, ", ")
}

// OfDimension returns the warning about one of the counted dimensions, or nil if it has none. All counts stay
// exact, so [Of] never returns it.
func OfDimension(counts *model.Counts, dimension string, counted []string) *model.Warning {
	values := counts.Values(dimension)
	if values <= model.MaxDimensionValues {
		return nil
	}
	others := slices.DeleteFunc(slices.Clone(counted), func(d string) bool { return d == dimension })
	return new(Described(model.Warning{Type: TooManyValues, Reason: dimension, Count: int64(values)},
		map[string]string{"limit": strconv.Itoa(model.MaxDimensionValues), "others": strings.Join(others, ",")}))
}
