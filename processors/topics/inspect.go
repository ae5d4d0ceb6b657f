package topics

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"deliverystat/internal/humanize"
	"deliverystat/model"
)

// Weight is the severity of a finding.
type Weight int

// The severities.
const (
	Warning Weight = iota // worth knowing
	Unsafe                // may lose data in a failure; accepted on request
	Broken                // the service would be wrong, or can not run
)

// Finding is one problem with a topic.
type Finding struct {
	Topic   string
	Weight  Weight
	Missing bool   // the topic does not exist
	Without string // the feature that is disabled meanwhile, for an optional topic: see [Spec]
	Setting string // the topic setting that would fix it, or ""
	Text    string // one line, beginning with the topic
}

// Topic is a topic as the cluster describes it.
type Topic struct {
	Partitions        int32
	ReplicationFactor int16 // of its least replicated partition
	Settings          map[string]string
}

// Inspect compares the required topics with the existing ones, by name, and returns their problems.
func Inspect(specs []Spec, existing map[string]Topic, window Window) []Finding {
	i := inspection{window: window}
	for _, spec := range specs {
		topic, ok := existing[spec.Name]
		if !ok {
			i.findings = append(i.findings, missing(&spec))
			continue
		}
		i.spec, i.topic = spec, topic
		want := cmp.Or(spec.Partitions, existing[specs[0].Name].Partitions)
		mustMatch := spec.Kind == Table || spec.Partitions != 0 // any number of dead letter partitions is right
		if want != 0 && spec.Kind != Input && topic.Partitions != want && mustMatch {
			cause := fmt.Sprintf(", want %d", want)
			if spec.Partitions == 0 && spec.internal { // the endings, whose loss the processors notice
				cause += ": delete the topic, and create it again"
			} else if spec.Partitions == 0 && topic.Partitions < want {
				added := model.PartitionsError{Input: specs[0].Name, Was: int(topic.Partitions), Is: int(want)}
				cause = ": " + added.Error()
			}
			i.add(Broken, "", "has %s%s", humanize.Count(int(topic.Partitions), "partition"), cause)
		}
		i.unreported()
		i.policy()
		i.replication()
		i.size()
		switch spec.Kind {
		case Input:
			i.input()
		case Table:
			i.atLeast(Unsafe, minCompactionLag, requiredCompactionLag)
			i.atLeast(Unsafe, deleteRetention, minDeleteRetention)
		case Stream:
			switch {
			case spec.Settings[timestampType] != "":
				i.history()
			case spec.Partitions == 1:
				i.atLeast(Unsafe, retention, minTallyRetention)
			}
		}
	}
	return i.findings
}

func missing(spec *Spec) Finding {
	f := Finding{Topic: spec.Name, Weight: Broken, Missing: true, Without: spec.Without, Text: "topic " + spec.Name + " does not exist"}
	if spec.Without != "" {
		f.Weight = Warning
		f.Text += ": until it is created, " + spec.Without
	}
	return f
}

// inspection collects findings; spec and topic are those being checked.
type inspection struct {
	window   Window
	spec     Spec
	topic    Topic
	findings []Finding
}

// add records a finding that setting would fix.
func (i *inspection) add(w Weight, setting, format string, args ...any) {
	text := "topic " + i.spec.Name + " " + fmt.Sprintf(format, args...)
	i.findings = append(i.findings, Finding{Topic: i.spec.Name, Weight: w, Setting: setting, Without: i.spec.Without, Text: text})
}

// unreported adds a warning for each setting that the cluster does not report. Some Kafka
// services ignore settings, or do not show them.
func (i *inspection) unreported() {
	for _, name := range slices.Sorted(maps.Keys(i.spec.Settings)) {
		if name == maxCompactionLag { // no count depends on it
			continue
		}
		if _, ok := i.topic.Settings[name]; !ok && (name != timestampAfter || i.topic.Settings[timestampType] == "") {
			i.add(Warning, "", "does not report %s=%s: without that setting, %s", name, i.spec.Settings[name], risk(i.spec.Kind, name))
		}
	}
}

func (i *inspection) policy() {
	got, want := i.topic.Settings[cleanupPolicy], i.spec.Settings[cleanupPolicy]
	if got == "" || got == want {
		return
	}
	weight := Broken
	if i.spec.Kind == Input {
		// Events are counted before compaction, but tables cannot be rebuilt afterwards: compaction
		// keeps the last record, not the latest event.
		weight = Unsafe
	}
	i.add(weight, cleanupPolicy, "has %s=%s, want %s", cleanupPolicy, got, want)
}

func (i *inspection) replication() {
	factor := i.topic.ReplicationFactor
	if factor < 2 {
		i.add(Unsafe, "", "has replication factor %d: losing one broker loses its records", factor)
	}
	if insync, ok := i.number(minInsync); ok && factor >= 2 {
		switch {
		case insync < 2:
			weight, setting := Unsafe, minInsync
			if factor == 2 { // the alternative is below
				weight, setting = Warning, ""
			}
			i.add(weight, setting, "has %s=%d with replication factor %d: a write is acknowledged by a single broker", minInsync, insync, factor)
		case insync >= int64(factor):
			i.add(Warning, minInsync, "has %s=%d with replication factor %d: writes fail while one broker is down", minInsync, insync, factor)
		}
	}
	if i.topic.Settings[uncleanElection] == "true" {
		i.add(Unsafe, uncleanElection, "has %s=true: an unclean leader election may lose acknowledged records", uncleanElection)
	}
}

// size checks that a topic accepts the largest batch that the service writes. A transaction with an
// oversized batch would fail on every retry.
func (i *inspection) size() {
	if got, ok := i.number(maxMessageBytes); ok && i.spec.Written && got < requiredMessageBytes {
		i.add(Broken, maxMessageBytes, "has %s=%d, want at least %d", maxMessageBytes, got, requiredMessageBytes)
	}
}

// TooSmallForBatches returns the setting that keeps the service from writing to a topic, with the value that it needs, or "".
func TooSmallForBatches(topic Topic) string {
	if got, ok := (&inspection{topic: topic}).number(maxMessageBytes); ok && got < requiredMessageBytes {
		return fmt.Sprintf("%s=%d, which must be at least %d", maxMessageBytes, got, requiredMessageBytes)
	}
	return ""
}

func (i *inspection) input() {
	if i.topic.Settings[timestampType] != "LogAppendTime" {
		ahead, ok := i.number(timestampAfter)
		if ok && ahead > maxTimestampAhead.Milliseconds() || !ok && i.topic.Settings[timestampType] != "" {
			i.add(Unsafe, timestampAfter, "does not bound record timestamps: want %s=LogAppendTime, or %s of at most %s",
				timestampType, timestampAfter, ms(maxTimestampAhead))
		}
	}
	size, ok := i.number(retentionBytes)
	if ok && size >= 0 { // a broker's default can set it, and it applies whatever retention.ms says
		i.add(Warning, "", "has %s=%d, so a busy partition may lose events before %s has passed, and tables cannot be rebuilt from it exactly: set %[1]s=-1",
			retentionBytes, size, retention)
	}
	keep, ok := i.number(retention)
	need := i.window.InputRetention()
	switch {
	case !ok || keep < 0:
	case need == 0:
		i.add(Warning, retention, "has %s=%d: deliveries older than that cannot be rebuilt from it, and with --abandon-after=0 none is ever evicted", retention, keep)
	case keep < need.Milliseconds():
		i.add(Warning, retention, "has %s=%d, less than --abandon-after + --allowed-lateness (%s): tables cannot be rebuilt from it exactly", retention, keep, ms(need))
	}
}

func (i *inspection) history() {
	i.atLeast(Warning, retention, historyRetention)
	if got := i.topic.Settings[timestampType]; got != "" && got != i.spec.Settings[timestampType] {
		i.add(Warning, timestampType, "has %s=%s, want %s: %s", timestampType, got, i.spec.Settings[timestampType], risk(i.spec.Kind, timestampType))
	}
}

// atLeast checks a duration in milliseconds; a negative one is unlimited.
func (i *inspection) atLeast(w Weight, name string, minimum time.Duration) {
	if got, ok := i.number(name); ok && got >= 0 && got < minimum.Milliseconds() {
		i.add(w, name, "has %s=%d, want at least %s", name, got, ms(minimum))
	}
}

// number returns a setting; ok is false if the cluster does not have it.
func (i *inspection) number(name string) (value int64, ok bool) {
	n, err := strconv.ParseInt(strings.TrimSpace(i.topic.Settings[name]), 10, 64)
	return n, err == nil
}

// risk describes what may happen while a setting is not in force.
func risk(kind Kind, setting string) string {
	if kind == Input && setting == retention {
		return "tables may not be rebuilt from it exactly"
	}
	return cmp.Or(map[string]string{
		cleanupPolicy:    "rows may be deleted, or never removed",
		retention:        "records may be deleted before they are read",
		segmentBytes:     "old rows are removed later, so recoveries read more",
		minCompactionLag: "a replica that reads the table may miss the end of an epoch and have to start over",
		maxCompactionLag: "replaced and deleted records may stay on the brokers indefinitely",
		deleteRetention:  "a replica that was offline may miss tombstones and show evicted deliveries",
		minInsync:        "a write may be acknowledged by a single broker and lost with it",
		uncleanElection:  "an unclean leader election may lose acknowledged records",
		timestampType:    "history timestamps depend on the clock of a replica",
		timestampAfter:   "a producer whose clock is ahead may close deliveries too early",
		maxMessageBytes:  "large records may be rejected permanently",
	}[setting], "the effect is unknown")
}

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
				"and its delivery stays live if it was the final one; keep %s longer than any outage, or run deliverystat reconcile --repair after one",
			name, fact, minCompactionLag)})
	}
	return findings
}
