package config

import (
	"strings"
	"time"

	"deliverystat/model"
)

// UnreachableThresholds is [Unreachable] with the settings of s. inForce may be nil, which stands for the thresholds of
// --stuck-after. Call it after Check.
func (s *Serve) UnreachableThresholds(inForce *model.Limits) string {
	if inForce == nil {
		defaults, _ := s.Stuck(s.Lifecycle()) // Check reports the error
		inForce = &model.Limits{Status: defaults}
	}
	return Unreachable(inForce, s.Lifecycle(), s.AbandonAfter)
}

// Unreachable names the stuck and silence thresholds that are not below --abandon-after, or returns "". Such a threshold is
// no error, because events that repeat a status can keep a delivery live.
func Unreachable(inForce *model.Limits, lifecycle *model.Lifecycle, abandonAfter time.Duration) string {
	var subjects []string
	add := func(kind string, thresholds *model.Limits) {
		if names := inForce.Unreachable(thresholds, lifecycle, abandonAfter, time.Now()); len(names) > 0 {
			subjects = append(subjects, "the "+kind+" threshold of "+strings.Join(names, ", "))
		}
	}
	add("stuck", inForce)
	add("silence", inForce.Silence)
	if len(subjects) == 0 {
		return ""
	}
	verb := " is"
	if len(subjects) > 1 {
		verb = " are"
	}
	finding := strings.Join(subjects, " and ") + verb + " not below --abandon-after"
	if len(inForce.Calendars) > 0 {
		finding += " once days off are added"
	}
	return finding + ", so a delivery without further events is abandoned before it is stuck: " +
		"lower the threshold, or raise --abandon-after to twice the threshold"
}
