package ledger

import (
	"slices"
	"strings"

	"deliverystat/model"
)

// sourcesOf returns the topics that the owner of a partition has in --sources.
func sourcesOf(p *model.PartitionCounts) []string {
	return strings.FieldsFunc(p.Sources, func(r rune) bool { return r == ',' })
}

// sourceLists returns each list of sources that the owners of the partitions have, unless it is empty.
func sourceLists(partitions []model.PartitionCounts) (lists [][]string) {
	var seen []string
	for i := range partitions {
		if p := &partitions[i]; p.Sources != "" && !slices.Contains(seen, p.Sources) {
			seen, lists = append(seen, p.Sources), append(lists, sourcesOf(p))
		}
	}
	return lists
}

// Sources returns the topics that any owner of a partition has in --sources.
func Sources(partitions []model.PartitionCounts) (all []string) {
	for _, topic := range slices.Concat(sourceLists(partitions)...) {
		if !slices.Contains(all, topic) {
			all = append(all, topic)
		}
	}
	return all
}

// sourcesDiffer reports whether the processors have different sources or source profiles.
func sourcesDiffer(partitions []model.PartitionCounts) bool {
	var first uint64
	for i := range partitions {
		for _, hash := range []uint64{partitions[i].SourcesHash, partitions[i].OtherHash} {
			switch {
			case hash == 0: // not recorded
			case first == 0:
				first = hash
			case hash != first:
				return true
			}
		}
	}
	return false
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(topic string) bool { return slices.Contains(b, topic) })
}

// sourcesAreDisjoint reports whether two processors have sources, but none in common.
func sourcesAreDisjoint(partitions []model.PartitionCounts) bool {
	lists := sourceLists(partitions)
	for i, list := range lists {
		if slices.ContainsFunc(lists[:i], func(other []string) bool { return !overlap(list, other) }) {
			return true
		}
	}
	return false
}

// OtherSources returns the sources of a processor that has counted events and has none of the given sources.
// They are empty if that processor reads only the input.
func OtherSources(partitions []model.PartitionCounts, own []string) (others []string, found bool) {
	for i := range partitions {
		p := &partitions[i]
		if p.Position <= 0 {
			continue
		}
		// A stored tally may have neither the sources nor their hash.
		readsOnlyInput := p.Sources == "" && p.SourcesHash != 0
		if readsOnlyInput || p.Sources != "" && !overlap(sourcesOf(p), own) {
			return sourcesOf(p), true
		}
	}
	return nil, false
}
