package replacement

import (
	"maps"
	"slices"
	"strings"

	"deliverystat/codecs/input"
	"deliverystat/counting"
	"deliverystat/model"
)

// Header holds the [Readings] with which the events of a record were read, and those of its transaction.
const Header = "deliverystat.reading"

// Recorded names the entry of model.CheckpointRow.Described with the [Readings] of the partition's processor.
const Recorded = "reading"

// Readings has the [input.Decoder.Reading] of each source by its topic, and that of the input under "".
type Readings map[string]string

// ReadingsOf returns those of the input and of the sources.
func ReadingsOf(input *input.Decoder, sources map[string]*input.Decoder) Readings {
	all := Readings{"": input.Reading()}
	for topic, d := range sources {
		all[topic] = d.Reading()
	}
	return all
}

// RecordedIn returns the readings in a checkpoint row, which may be nil.
func RecordedIn(row *model.CheckpointRow) Readings {
	if row == nil {
		return Readings{}
	}
	return ParseReadings(counting.ValueOf(row.Described, Recorded))
}

// ParseReadings is the reverse of [Readings.String].
func ParseReadings(text string) Readings {
	all := Readings{}
	for item := range strings.SplitSeq(text, ",") {
		if topic, reading, found := strings.Cut(item, "="); found {
			all[topic] = reading
		}
	}
	return all
}

// String returns a text such as =1f0c2a9e,orders=77b0c4d1. No topic has a comma or an equals sign in its name.
func (all Readings) String() string {
	var items []string
	for _, topic := range slices.Sorted(maps.Keys(all)) {
		items = append(items, topic+"="+all[topic])
	}
	return strings.Join(items, ",")
}

// Changed returns the topics that both have, and read differently.
func (all Readings) Changed(other Readings) (topics []string) {
	for _, topic := range slices.Sorted(maps.Keys(all)) {
		if its, both := other[topic]; both && its != all[topic] {
			topics = append(topics, topic)
		}
	}
	return topics
}
