package topics

import (
	"fmt"
	"strings"
)

// CompactedSources returns a warning about possible loss for each source that is compacted or hides
// its cleanup policy. It is not an error, because another team owns the topic. Other checks report
// sources that are missing or cannot be described.
func CompactedSources(admin Admin, sources []string) []Finding {
	var findings []Finding
	for _, name := range sources {
		described, err := Describe(admin, []Spec{{Name: name}})
		topic, exists := described[name]
		policy, shown := topic.Settings[cleanupPolicy]
		if err != nil || !exists || shown && !strings.Contains(policy, "compact") {
			continue
		}
		fact := "has " + cleanupPolicy + "=" + policy + ":"
		if !shown {
			fact = "does not show its " + cleanupPolicy + ", which needs DescribeConfigs; if it is compacted,"
		}
		findings = append(findings, Finding{Topic: name, Weight: Warning, Text: fmt.Sprintf(
			"source %s %s an event that is compacted away before it is read is lost without a warning, "+
				"and its delivery stays live if it was the final one; keep %s longer than any outage, or run deliverystat reconcile --apply after one",
			name, fact, minCompactionLag)})
	}
	return findings
}
