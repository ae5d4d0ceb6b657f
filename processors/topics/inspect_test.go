package topics_test

import (
	"maps"
	"testing"
	"time"

	"github.com/lovoo/goka"
	"github.com/stretchr/testify/require"

	"deliverystat/model"
	"deliverystat/processors"
	"deliverystat/processors/topics"
)

var window = topics.Window{Lateness: 24 * time.Hour, AbandonAfter: 168 * time.Hour}

// asCreated are the topics of a deployment of 8 partitions as Create makes them.
func asCreated() ([]topics.Spec, map[string]topics.Topic) {
	const partitions, factor = 8, 3
	specs := topics.Specs(model.NewTopics("", ""), window, factor)
	existing := map[string]topics.Topic{}
	for _, s := range specs {
		n := s.Partitions
		if n == 0 {
			n = partitions
		}
		existing[s.Name] = topics.Topic{Partitions: n, ReplicationFactor: factor, Settings: maps.Clone(s.Settings)}
	}
	return specs, existing
}

func TestTopicsAsCreatedAreRight(t *testing.T) {
	specs, existing := asCreated()
	existing["delivery-events"].Settings["retention.bytes"] = "-1" // the default of a broker

	require.Empty(t, topics.Inspect(specs, existing, window))
}

func TestEachMisconfigurationIsFound(t *testing.T) {
	const events, table, counts, tallies, deadLetters = "delivery-events", "latest-delivery-table", "count-per-status-table", "status-tallies", "delivery-events-dead-letter"
	set := func(name, value string) func(*topics.Topic) {
		return func(topic *topics.Topic) { topic.Settings[name] = value }
	}
	grown := ": " + (&model.PartitionsError{Input: "delivery-events", Was: 7, Is: 8}).Error()
	for _, test := range []struct {
		topic  string
		change func(*topics.Topic)
		weight topics.Weight
		text   string
		fixes  string // the setting that would
	}{
		{table, func(topic *topics.Topic) { topic.Partitions = 7 }, topics.Broken, "has 7 partitions" + grown, ""},
		{table, func(topic *topics.Topic) { topic.Partitions = 9 }, topics.Broken, "has 9 partitions, want 8", ""},
		{counts, func(topic *topics.Topic) { topic.Partitions = 8 }, topics.Broken, "has 8 partitions, want 1", ""},
		{tallies, func(topic *topics.Topic) { topic.Partitions = 2 }, topics.Broken, "has 2 partitions, want 1", ""},
		{table, set("cleanup.policy", "delete"), topics.Broken, "has cleanup.policy=delete, want compact", "cleanup.policy"},
		{table, set("cleanup.policy", "compact,delete"), topics.Broken, "has cleanup.policy=compact,delete, want compact", "cleanup.policy"},
		{tallies, set("cleanup.policy", "compact"), topics.Broken, "has cleanup.policy=compact, want delete", "cleanup.policy"},
		{events, set("cleanup.policy", "compact"), topics.Unsafe, "has cleanup.policy=compact, want delete", "cleanup.policy"},
		{table, set("min.compaction.lag.ms", "0"), topics.Unsafe, "has min.compaction.lag.ms=0, want at least 3600000", "min.compaction.lag.ms"},
		{table, set("delete.retention.ms", "60000"), topics.Unsafe, "has delete.retention.ms=60000, want at least 86400000", "delete.retention.ms"},
		{tallies, set("retention.ms", "1000"), topics.Unsafe, "has retention.ms=1000, want at least 3600000", "retention.ms"},
		{deadLetters, set("max.message.bytes", "1048575"), topics.Broken, "has max.message.bytes=1048575, want at least 1048576", "max.message.bytes"},
		{deadLetters, func(topic *topics.Topic) { topic.ReplicationFactor = 1 }, topics.Unsafe, "has replication factor 1: losing one broker loses its records", ""},
		{table, set("min.insync.replicas", "1"), topics.Unsafe, "has min.insync.replicas=1 with replication factor 3: a write is acknowledged by a single broker", "min.insync.replicas"},
		{table, set("min.insync.replicas", "3"), topics.Warning, "has min.insync.replicas=3 with replication factor 3: writes fail while one broker is down", "min.insync.replicas"},
		{table, func(topic *topics.Topic) { topic.ReplicationFactor, topic.Settings["min.insync.replicas"] = 2, "1" }, topics.Warning, "has min.insync.replicas=1 with replication factor 2: a write is acknowledged by a single broker", ""},
		{table, set("unclean.leader.election.enable", "true"), topics.Unsafe, "has unclean.leader.election.enable=true: an unclean leader election may lose acknowledged records", "unclean.leader.election.enable"},
		{events, set("message.timestamp.after.max.ms", "9223372036854775807"), topics.Unsafe, "does not bound record timestamps: want message.timestamp.type=LogAppendTime, or message.timestamp.after.max.ms of at most 3600000", "message.timestamp.after.max.ms"},
		{events, set("retention.bytes", "1048576"), topics.Warning, "has retention.bytes=1048576, so a busy partition may lose events before retention.ms has passed, and tables cannot be rebuilt from it exactly: set retention.bytes=-1", ""},
		{events, set("retention.ms", "604800000"), topics.Warning, "has retention.ms=604800000, less than --abandon-after + --allowed-lateness (691200000): tables cannot be rebuilt from it exactly", "retention.ms"},
	} {
		t.Run(test.topic+" "+test.text, func(t *testing.T) {
			specs, existing := asCreated()
			topic := existing[test.topic]
			test.change(&topic)
			existing[test.topic] = topic

			require.Equal(t, []topics.Finding{{Topic: test.topic, Weight: test.weight, Setting: test.fixes, Text: "topic " + test.topic + " " + test.text}},
				topics.Inspect(specs, existing, window))
		})
	}
}

func TestAnExistingEndingsTopicIsChecked(t *testing.T) {
	specs, existing := asCreated()
	endings := existing["delivery-endings"]
	endings.Partitions, endings.Settings["cleanup.policy"] = 7, "compact,delete"
	existing["delivery-endings"] = endings

	findings := topics.Inspect(specs, existing, window)

	require.Len(t, findings, 2)
	for i, want := range []string{"has 7 partitions, want 8: delete the topic, and create it again", "has cleanup.policy=compact,delete, want compact"} {
		require.Equal(t, "topic delivery-endings "+want, findings[i].Text)
		require.Equal(t, topics.Broken, findings[i].Weight)
	}
}

func TestAnExistingHistoryTopicIsChecked(t *testing.T) {
	specs, existing := asCreated()
	maps.Copy(existing["counts-history"].Settings, map[string]string{"retention.ms": "604800000", "message.timestamp.type": "CreateTime"})

	findings := topics.Inspect(specs, existing, window)

	require.Len(t, findings, 2)
	require.Equal(t, "topic counts-history has retention.ms=604800000, want at least 3110400000", findings[0].Text)
	require.Equal(t, "topic counts-history has message.timestamp.type=CreateTime, want LogAppendTime: history timestamps depend on the clock of a replica", findings[1].Text)
	require.Equal(t, topics.Warning, max(findings[0].Weight, findings[1].Weight))
}

func TestHarmlessDifferencesHaveNoFinding(t *testing.T) {
	specs, existing := asCreated()
	// Any number of dead letter partitions will do. A broker's clock bounds timestamps by itself, and
	// an input without end can be read from its beginning.
	deadLetters := existing["delivery-events-dead-letter"]
	deadLetters.Partitions = 3
	existing["delivery-events-dead-letter"] = deadLetters
	events := existing["delivery-events"]
	events.Settings["message.timestamp.type"] = "LogAppendTime"
	events.Settings["message.timestamp.after.max.ms"] = "9223372036854775807"
	events.Settings["retention.ms"] = "-1"
	events.Settings["max.message.bytes"] = "1000"         // we do not write to it
	deadLetters.Settings["max.message.bytes"] = "1048576" // the default of Redpanda

	require.Empty(t, topics.Inspect(specs, existing, window))
}

func TestMissingTopics(t *testing.T) {
	specs, _ := asCreated()

	findings := topics.Inspect(specs, nil, window)

	require.Len(t, findings, 9)
	require.Equal(t, topics.Finding{Topic: "delivery-events", Weight: topics.Broken, Missing: true, Text: "topic delivery-events does not exist"}, findings[0])
	require.Equal(t, topics.Finding{
		Topic: "counts-history", Weight: topics.Warning, Missing: true, Without: "no history of the counts is recorded",
		Text: "topic counts-history does not exist: until it is created, no history of the counts is recorded",
	}, findings[8])
}

// Rows can be rebuilt from the input only as long as it reaches back beyond
// everything that still matters.
func TestTheInputIsKeptLongEnough(t *testing.T) {
	for want, window := range map[string]topics.Window{
		"777600000": window, // 168h + 24h, and a day to spare
		"604800000": {Lateness: time.Hour, AbandonAfter: time.Hour},
		"-1":        {Lateness: time.Hour}, // never abandoned, never evicted
	} {
		specs := topics.Specs(model.NewTopics("", ""), window, 3)
		require.Equal(t, want, specs[0].Settings["retention.ms"])
	}
}

// A deployment with sources writes to the input.
func TestABatchForTheInputMustFitIfThereAreSources(t *testing.T) {
	specs, existing := asCreated()
	existing["delivery-events"].Settings["max.message.bytes"] = "1000"

	require.Empty(t, topics.Inspect(topics.WithSources(specs, nil), existing, window))
	require.Equal(t, []topics.Finding{{
		Topic: "delivery-events", Weight: topics.Broken, Setting: "max.message.bytes", Text: "topic delivery-events has max.message.bytes=1000, want at least 1048576",
	}}, topics.Inspect(topics.WithSources(specs, []string{"orders"}), existing, window))
}

// A replica with only the api role reads the input and the tables.
func TestReadOnlyLeavesOutWhatIsWrittenOnly(t *testing.T) {
	specs, _ := asCreated()

	var names []string
	for _, s := range topics.ReadOnly(specs) {
		names = append(names, s.Name)
	}

	require.Equal(t, []string{"delivery-events", "latest-delivery-table", "count-per-status-table", "delivery-desk", "counts-history"}, names)
}

// A topic that a group reads or writes and that nobody creates would stop an install.
func TestEachTopicOfTheGroupsIsCreated(t *testing.T) {
	names := model.NewTopics("x-", "orders")
	used := map[string]bool{names.Endings: true} // whether it is written; goka has no edge for a second table
	for _, graph := range []*goka.GroupGraph{processors.LatestDeliveryGraph(&names), processors.CountPerStatusGraph(&names)} {
		for _, input := range graph.InputStreams() {
			used[input.Topic()] = used[input.Topic()]
		}
		for _, output := range append(graph.OutputStreams(), graph.GroupTable()) {
			used[output.Topic()] = true
		}
	}

	created := map[string]bool{}
	for _, spec := range topics.Specs(names, window, 3) {
		if spec.Without == "" { // features are no groups
			created[spec.Name] = spec.Written
		}
	}

	require.Equal(t, used, created)
}
