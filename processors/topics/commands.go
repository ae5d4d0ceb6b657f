package topics

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Unforced returns a finding for each setting of the created topics that the cluster rejected or
// ignored.
func Unforced(created []New, existing map[string]Topic) []Finding {
	i := inspection{}
	for _, topic := range created {
		i.spec, i.topic = topic.Spec, existing[topic.Name]
		i.unreported()
		for _, name := range slices.Sorted(maps.Keys(topic.Settings)) {
			if got, ok := i.topic.Settings[name]; ok && got != topic.Settings[name] && name != timestampAfter {
				i.add(Warning, name, "has %s=%s and did not accept %s: %s", name, got, topic.Settings[name], risk(topic.Kind, name))
			}
		}
	}
	return i.findings
}

// Commands returns the argument lists of the Kafka tools that create the missing topics and correct
// the settings in findings.
func Commands(missing []New, specs []Spec, findings []Finding, broker string) [][]string {
	var commands [][]string
	for _, topic := range missing {
		words := []string{
			"kafka-topics.sh", "--bootstrap-server", broker, "--create", "--topic", topic.Name,
			"--partitions", strconv.Itoa(int(topic.Partitions)), "--replication-factor", strconv.Itoa(int(topic.ReplicationFactor)),
		}
		for _, name := range slices.Sorted(maps.Keys(topic.Settings)) {
			words = append(words, "--config", name+"="+topic.Settings[name])
		}
		commands = append(commands, words)
	}
	for _, spec := range specs {
		var settings []string
		for _, f := range findings {
			if f.Topic == spec.Name && f.Setting != "" {
				settings = append(settings, f.Setting+"="+spec.wanted(f.Setting))
			}
		}
		if len(settings) > 0 {
			commands = append(commands, alterCommand(spec.Name, broker, slices.Compact(settings)...))
		}
	}
	return commands
}

// alterCommand returns the command that gives a topic some settings, each as name=value.
func alterCommand(topic, broker string, settings ...string) []string {
	return []string{
		"kafka-configs.sh", "--bootstrap-server", broker, "--alter", "--entity-type", "topics", "--entity-name", topic,
		"--add-config", strings.Join(settings, ","),
	}
}

// EarlierCompaction returns the command that bounds the compaction lag of a table's topic as for a new one. It returns
// nil for any other topic, and if the topic is missing, does not report its bound, or has one that is at least as low.
func EarlierCompaction(spec *Spec, existing map[string]Topic, broker string) []string {
	i := inspection{topic: existing[spec.Name]}
	least, _ := i.number(minCompactionLag)
	wanted := max(compactionDeadline.Milliseconds(), least) // Kafka refuses a maximum below the minimum
	if got, ok := i.number(maxCompactionLag); spec.Kind != Table || !ok || got <= wanted {
		return nil
	}
	return alterCommand(spec.Name, broker, maxCompactionLag+"="+strconv.FormatInt(wanted, 10))
}

// LongerRetention returns the command that gives a topic the retention of its specification, or nil if the topic is
// missing or has at least that retention.
func LongerRetention(name string, specs []Spec, existing map[string]Topic, broker string) []string {
	spec := specs[slices.IndexFunc(specs, func(s Spec) bool { return s.Name == name })]
	wanted, _ := strconv.ParseInt(spec.Settings[retention], 10, 64) // Specs has formatted it
	i := inspection{spec: spec, topic: existing[name]}
	i.atLeast(Warning, retention, time.Duration(wanted)*time.Millisecond)
	return slices.Concat(Commands(nil, specs, i.findings, broker)...)
}

// wanted returns the value that a setting should have.
func (s *Spec) wanted(setting string) string {
	if setting == maxMessageBytes { // not in Settings, because Kafka's default is enough
		return strconv.Itoa(requiredMessageBytes)
	}
	return s.Settings[setting]
}
