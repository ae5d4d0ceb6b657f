package replacement

import (
	"maps"
	"slices"
	"strings"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
)

// AttributesHeader says that a run of reread has read all records of some sources again. It holds the mappings of their
// attributes, as [Readings].
const AttributesHeader = "deliverystat.attribute-reading"

// The names of the entries of model.CheckpointRow.Described that hold [AttributeReadings].
const (
	attributesRecorded = "attribute-reading"
	attributesOutdated = "attributes-outdated"
)

// AttributeReadings is what a partition knows of how the attributes of the sources are mapped. No count depends on
// them, so they are apart from the [Readings] that raise the warning profile_changed.
type AttributeReadings struct {
	// Current has the [input.Decoder.AttributeReading] of each source.
	Current Readings
	// Outdated has the sources with events that an earlier mapping has read, in alphabetical order.
	Outdated []string
}

// AttributeReadingsOf returns the mappings of the attributes of the sources.
func AttributeReadingsOf(sources map[string]*input.Decoder) Readings {
	all := Readings{}
	for topic, d := range sources {
		all[topic] = d.AttributeReading()
	}
	return all
}

// AttributeReadingsIn returns what a checkpoint row has recorded. row may be nil.
func AttributeReadingsIn(row *model.CheckpointRow) AttributeReadings {
	if row == nil {
		return AttributeReadings{Current: Readings{}}
	}
	return AttributeReadings{
		Current:  ParseReadings(counting.ValueOf(row.Described, attributesRecorded)),
		Outdated: strings.Fields(counting.ValueOf(row.Described, attributesOutdated)),
	}
}

// Begin records the mappings with which a processor starts. A source without a recorded mapping has not changed.
func (a *AttributeReadings) Begin(mappings Readings) {
	a.Outdated = slices.Compact(slices.Sorted(slices.Values(append(mappings.Changed(a.Current), a.Outdated...))))
	maps.Copy(a.Current, mappings)
}

// Reread records that all records of some sources were read again with these mappings.
func (a *AttributeReadings) Reread(mappings Readings) {
	a.Outdated = slices.DeleteFunc(a.Outdated, func(source string) bool { return mappings[source] == a.Current[source] })
}

// Describe returns the entries for a checkpoint row.
func (a *AttributeReadings) Describe() (entries []model.Setting) {
	if len(a.Current) > 0 {
		entries = append(entries, model.Setting{Name: attributesRecorded, Value: a.Current.String()})
	}
	if len(a.Outdated) > 0 {
		entries = append(entries, model.Setting{Name: attributesOutdated, Value: strings.Join(a.Outdated, " ")})
	}
	return entries
}
