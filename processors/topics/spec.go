package topics

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"deliverystat/model"
)

// Names of topic settings.
const (
	cleanupPolicy    = "cleanup.policy"
	retention        = "retention.ms"
	retentionBytes   = "retention.bytes"
	segmentBytes     = "segment.bytes"
	minCompactionLag = "min.compaction.lag.ms"
	maxCompactionLag = "max.compaction.lag.ms"
	deleteRetention  = "delete.retention.ms"
	minInsync        = "min.insync.replicas"
	uncleanElection  = "unclean.leader.election.enable"
	timestampType    = "message.timestamp.type"
	timestampAfter   = "message.timestamp.after.max.ms"
	maxMessageBytes  = "max.message.bytes"
)

// Bounds that the service relies on.
const (
	requiredCompactionLag = time.Hour      // a reader may lag this far and still see every checkpoint row
	minDeleteRetention    = 24 * time.Hour // a state store is reused up to half this age
	minTallyRetention     = time.Hour      // full tallies are repeated within a quarter of it
	maxTimestampAhead     = time.Hour      // a record's time may be this far ahead of its arrival
	requiredMessageBytes  = 1 << 20        // the largest batch written; Redpanda's default, and 12 bytes below Kafka's
)

// historyRetention covers five weeks, so that a day can be compared with the same weekday.
const historyRetention = 36 * 24 * time.Hour

// compactionDeadline bounds how long a replaced or deleted record waits for its compaction. Without it, Kafka may never
// compact a quiet partition, whose records can have personal data. The service does not rely on it.
const compactionDeadline = 7 * 24 * time.Hour

// SummaryRetention covers two months and a day, so that last month can be archived on any day of this month.
const SummaryRetention = 63 * 24 * time.Hour

// Kind is what a topic is for.
type Kind int

// The kinds of topics.
const (
	Input Kind = iota
	Table
	Stream
)

// Spec is one topic that a deployment needs.
type Spec struct {
	Name string
	Kind Kind
	// Partitions is the number of partitions, 0 for that of the input.
	Partitions int32
	// Written is true for topics that the deployment writes to.
	Written bool
	// Settings are the topic settings that Create gives.
	Settings map[string]string
	// Without names the feature that is disabled while an optional topic is missing. It is "" for a
	// required topic.
	Without string

	internal bool // only processors read it
}

// Window decides how long the input must be kept.
type Window struct {
	Lateness     time.Duration
	AbandonAfter time.Duration // 0 means never
}

// InputRetention returns how long the input must be kept so that tables can be rebuilt from it
// exactly; 0 means forever.
func (w Window) InputRetention() time.Duration {
	if w.AbandonAfter == 0 {
		return 0
	}
	return w.AbandonAfter + w.Lateness
}

// Specs returns the topics of a deployment, the input first. The replication factor determines
// min.insync.replicas.
func Specs(names model.Topics, window Window, replicationFactor int16) []Spec {
	common := map[string]string{
		minInsync:       strconv.Itoa(max(1, int(replicationFactor)-1)),
		uncleanElection: "false",
	}
	with := func(settings map[string]string) map[string]string {
		maps.Copy(settings, common)
		return settings
	}
	table := func() map[string]string {
		return with(map[string]string{
			cleanupPolicy:    "compact",
			minCompactionLag: ms(2 * requiredCompactionLag),
			maxCompactionLag: ms(compactionDeadline),
			deleteRetention:  ms(7 * 24 * time.Hour),
			segmentBytes:     strconv.Itoa(128 << 20),
		})
	}
	stream := func(keep time.Duration) map[string]string {
		return with(map[string]string{cleanupPolicy: "delete", retention: ms(keep)})
	}
	input := stream(max(7*24*time.Hour, window.InputRetention()+24*time.Hour))
	if window.InputRetention() == 0 {
		input[retention] = "-1"
	}
	input[timestampAfter] = ms(maxTimestampAhead)
	desk := table()
	desk[segmentBytes] = strconv.Itoa(16 << 20) // every replica reads it from the beginning when it starts
	history := stream(historyRetention)
	history[timestampType] = "LogAppendTime"
	return []Spec{
		{Name: names.Events, Kind: Input, Settings: input},
		{Name: names.Endings, Kind: Table, Written: true, Settings: table(), internal: true},
		{Name: names.DeliveryTable, Kind: Table, Written: true, Settings: table()},
		{Name: names.Tallies, Kind: Stream, Partitions: 1, Written: true, Settings: stream(24 * time.Hour)},
		{Name: names.CountsTable, Kind: Table, Partitions: 1, Written: true, Settings: table()},
		{Name: names.DeadLetters, Kind: Stream, Written: true, Settings: stream(30 * 24 * time.Hour)},
		{Name: names.Summaries, Kind: Stream, Written: true, Settings: stream(SummaryRetention)},
		{
			Name: names.Desk, Kind: Table, Partitions: 1, Written: true, Settings: desk,
			Without: "thresholds change only with a restart, and deliveries cannot be claimed",
		},
		{Name: names.History, Kind: Stream, Partitions: 1, Written: true, Settings: history, Without: "no history of the counts is recorded"},
	}
}

func ms(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }

// WithSources marks the input as written if the deployment republishes sources to it.
func WithSources(specs []Spec, sources []string) []Spec {
	specs = slices.Clone(specs)
	specs[0].Written = len(sources) > 0
	return specs
}

// ReadOnly returns the topics that a replica with only the api role needs.
func ReadOnly(specs []Spec) []Spec {
	return slices.DeleteFunc(slices.Clone(specs), func(s Spec) bool { return s.internal || s.Kind == Stream && s.Without == "" })
}

// WithNotifications adds the topics of --notify to the result of [Specs]. They have the settings of the summaries and of the desk,
// but notifications are kept for only a week.
func WithNotifications(specs []Spec, names model.Topics) []Spec {
	like := func(other, name string) Spec {
		spec := specs[slices.IndexFunc(specs, func(s Spec) bool { return s.Name == other })]
		spec.Name, spec.Without, spec.internal = name, "no notifications are written", true
		return spec
	}
	notifications := like(names.Summaries, names.Notifications)
	notifications.Settings = maps.Clone(notifications.Settings)
	notifications.Settings[retention] = ms(7 * 24 * time.Hour)
	return append(slices.Clip(specs), notifications, like(names.Desk, names.OpenNotifications))
}
