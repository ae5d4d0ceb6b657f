package topics

import (
	"fmt"
	"strings"
)

// CompactedSources returns a finding for each compacted source, which says what it can lose. That
// is no fault, because the topic belongs to somebody else. A source that is missing or cannot be
// described has no finding: other checks report that.
func CompactedSources(admin Admin, sources []string) []Finding {
	var findings []Finding
	for _, name := range sources {
		described, err := Describe(admin, []Spec{{Name: name}})
		policy := described[name].Settings[cleanupPolicy]
		if err != nil || !strings.Contains(policy, "compact") {
			continue
		}
		findings = append(findings, Finding{Topic: name, Weight: Warning, Text: fmt.Sprintf(
			"source %s has %s=%s: an event that is compacted away before it is read is lost without a warning, "+
				"and its delivery stays live if it was the final one; keep %s longer than any outage, or run deliverystat reconcile --apply after one",
			name, cleanupPolicy, policy, minCompactionLag)})
	}
	return findings
}
