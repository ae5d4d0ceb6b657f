package config

import (
	"strings"
	"time"

	"deliverystat/model"
)

// UnreachableThresholds names the stuck thresholds that are not below --abandon-after, or returns "". inForce may be
// nil, which stands for the thresholds of --stuck-after. Such a threshold is no error, because events that repeat a
// status can keep a delivery live. Call it after Check.
func (s *Serve) UnreachableThresholds(inForce *model.Limits) string {
	l := s.Lifecycle()
	if inForce == nil {
		defaults, _ := s.Stuck(l) // Check reports the error
		inForce = &model.Limits{Status: defaults}
	}
	longest := map[model.Status]time.Duration{}
	for _, limit := range inForce.Where {
		longest[limit.Status] = max(longest[limit.Status], limit.After)
	}
	var names []string
	for status := range model.Status(l.Len()) {
		if max(inForce.Status[status], longest[status]) >= s.AbandonAfter {
			names = append(names, l.Name(status))
		}
	}
	if len(names) == 0 || s.AbandonAfter == 0 {
		return ""
	}
	return "the stuck threshold of " + strings.Join(names, ", ") + " is not below --abandon-after, so a delivery without " +
		"further events is abandoned before it is stuck: lower the threshold, or raise --abandon-after to twice the threshold"
}
