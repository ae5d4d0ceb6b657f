package rules

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"deliverystat/cmd/internal/config"
	"deliverystat/desk"
	"deliverystat/internal/terminal"
	"deliverystat/model"
)

// The origins of a threshold.
const (
	originRule    = "rule"    // somebody has set it, with rules set, the board or the API
	originSetting = "setting" // --stuck-after
	originDefault = "default"
)

// threshold is a threshold in force, as rules get --output=json prints it.
type threshold struct {
	Rule   desk.Rule         `json:"rule"`
	Status string            `json:"status"`
	Where  map[string]string `json:"where"`
	After  *int64            `json:"after_seconds"` // nil: never
	Origin string            `json:"origin"`
	Until  *time.Time        `json:"until"`
	By     string            `json:"changed_by,omitempty"`
	At     time.Time         `json:"changed_at,omitzero"`
	Then   *threshold        `json:"then,omitempty"` // what applies after an override
}

// stuckFlag gives the commands the defaults of the replicas, which Kafka does not have.
type stuckFlag struct {
	StuckAfter string `help:"As for serve: the stuck thresholds of the statuses that have no rule." default:"30m" placeholder:"DURATION|STATUS=DURATION,…"`
}

// defaults returns the threshold of each live status that applies without a rule.
func (f *stuckFlag) defaults(rule desk.Rule, lifecycle *model.Lifecycle, parsed *config.Parsed) (all []threshold, err error) {
	var stuck map[model.Status]time.Duration
	if rule == desk.StuckAfter {
		if stuck, err = (&config.Serve{StuckAfter: f.StuckAfter}).Stuck(lifecycle); err != nil {
			return nil, fmt.Errorf("--stuck-after: %w", err)
		}
	}
	for status := range model.Status(lifecycle.Len()) {
		t := threshold{Rule: rule, Status: lifecycle.Name(status), Where: map[string]string{}, Origin: originDefault}
		after := stuck[status]
		if rule == desk.AtRiskWithin {
			after = desk.DefaultMargin
		}
		if after > 0 {
			t.After = new(int64(after / time.Second))
		}
		if rule == desk.StuckAfter && parsed.IsSet("stuck-after") {
			t.Origin = originSetting
		}
		if !lifecycle.Terminal(status) && rule != desk.SilentAfter {
			all = append(all, t)
		}
	}
	return all, nil
}

// inForce returns the defaults, as the valid thresholds of a rule have replaced them, and then those for one value.
func inForce(rule desk.Rule, defaults []threshold, valid []desk.Limit) []threshold {
	all := slices.Clone(defaults)
	for _, l := range valid {
		t := threshold{Rule: rule, Status: l.Status, Where: map[string]string{}, After: l.After, Origin: originRule, Until: l.Until, By: l.By, At: l.At}
		maps.Copy(t.Where, l.Where)
		i := slices.IndexFunc(all, func(other threshold) bool {
			return other.Status == t.Status && maps.EqualFunc(other.Where, t.Where, strings.EqualFold)
		})
		if i < 0 {
			all = append(all, t)
			continue
		}
		if t.Until != nil {
			t.Then = new(all[i])
		}
		all[i] = t
	}
	for i := range all {
		if t := &all[i]; t.Until != nil && t.Then == nil && len(t.Where) > 0 {
			t.Then = generalAt(all, t.Status, *t.Until)
		}
	}
	slices.SortStableFunc(all, func(a, b threshold) int { return cmp.Compare(len(a.Where), len(b.Where)) })
	return all
}

// generalAt returns the threshold of a status that will apply at a time to the deliveries without one of their own, or nil.
func generalAt(all []threshold, status string, at time.Time) *threshold {
	i := slices.IndexFunc(all, func(t threshold) bool { return t.Status == status && len(t.Where) == 0 })
	if i < 0 {
		return nil
	}
	general := all[i]
	if general.Until != nil && !general.Until.After(at) {
		return general.Then
	}
	return &general
}

func (t *threshold) row(out *terminal.Printer, labels model.DimensionLabels) []string {
	until, origin := "-", "default"
	if t.Until != nil {
		until = out.Minute(*t.Until)
	}
	if t.Then != nil {
		until += ", then " + desk.DurationText(t.Then.After)
	}
	switch t.Origin {
	case originRule:
		origin = "set by " + t.By + ", " + out.Minute(t.At)
	case originSetting:
		origin = "--stuck-after"
	}
	return []string{t.Status, desk.DurationText(t.After), whereText(t.Where, labels), until, origin}
}
