package deployment

import (
	"strings"

	"deliverystat/processors/topics"
)

// ByCause merges the findings that say the same about several topics, as a single broker causes for all of them.
// The text of the first finding then names the other topics. Missing topics stay apart, because callers list them.
func ByCause(findings []topics.Finding) []topics.Finding {
	type cause struct {
		weight topics.Weight
		text   string
	}
	var merged []topics.Finding
	index := map[cause]int{}
	others := map[int][]string{}
	for _, f := range findings {
		c := cause{f.Weight, strings.TrimPrefix(f.Text, "topic "+f.Topic+" ")}
		if i, seen := index[c]; seen && !f.Missing {
			others[i] = append(others[i], f.Topic)
			continue
		}
		index[c] = len(merged)
		merged = append(merged, f)
	}
	for i, names := range others {
		merged[i].Text += " (likewise " + strings.Join(names, ", ") + ")"
	}
	return merged
}
