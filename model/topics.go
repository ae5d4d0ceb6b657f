package model

import "fmt"

// Topics has the names of all topics and consumer groups of a deployment.
type Topics struct {
	Events        string // input
	DeliveryTable string // changelog of latest-delivery
	Endings       string // compacted: what is remembered of evicted deliveries
	Tallies       string // one partition
	CountsTable   string // changelog of count-per-status, one partition
	DeadLetters   string
	Summaries     string
	Desk          string // one partition, compacted: thresholds, claims and acknowledgments
	History       string // one partition: the counts of each minute
	DeliveryGroup string // consumer group of the first stage
	CountsGroup   string // consumer group of the second stage

	Notifications     string // only with --notify
	OpenNotifications string // likewise; one partition, compacted: those that were raised and not cleared

	prefix string
}

const defaultInput = "delivery-events"

// NewTopics returns the default names with the given prefix. If events is not "", it is the
// name of the input, without the prefix.
func NewTopics(prefix, events string) Topics {
	t := Topics{
		Events:        prefix + defaultInput,
		DeliveryTable: prefix + "latest-delivery-table",
		Endings:       prefix + "delivery-endings",
		Tallies:       prefix + "status-tallies",
		CountsTable:   prefix + "count-per-status-table",
		DeadLetters:   prefix + "delivery-events-dead-letter",
		Summaries:     prefix + "delivery-summaries",
		Desk:          prefix + "delivery-desk",
		History:       prefix + "counts-history",
		DeliveryGroup: prefix + "latest-delivery",
		CountsGroup:   prefix + "count-per-status",
		prefix:        prefix,

		Notifications:     prefix + "delivery-notifications",
		OpenNotifications: prefix + "delivery-notifications-open",
	}
	if events != "" {
		t.Events = events
	}
	return t
}

// OwnsInput reports whether the input has its default name. Any other topic may have consumers that expect only the
// records of its producers, so no event is forwarded in it.
func (t *Topics) OwnsInput() bool { return t.Events == t.prefix+defaultInput }

// Outputs returns the topics that every deployment writes, without the input.
func (t *Topics) Outputs() []string {
	return []string{t.DeliveryTable, t.Endings, t.Tallies, t.CountsTable, t.DeadLetters, t.Summaries, t.Desk, t.History}
}

// DeskWriter returns the transactional ID that all writers of the desk topic share, in any
// deployment, so that each fences the previous one.
func (t *Topics) DeskWriter() string { return t.Desk + "/writer" }

// NormalizeGroup returns the consumer group that republishes a source.
func (t *Topics) NormalizeGroup(source string) string { return t.prefix + "normalize-" + source }

// PartitionsError is returned when the input has more partitions than the tables were built for.
// Every command reports this error with the same words.
type PartitionsError struct {
	Input   string // topic
	Was, Is int
}

// Error names the cause and the repair.
func (e *PartitionsError) Error() string {
	return fmt.Sprintf("partitions were added to the input %[1]s (it has %[2]d, the tables were built for %[3]d), "+
		"so the events of a delivery are split between partitions; do not extend or recreate the tables: "+
		"run topics create and serve with a new --topic-prefix, with %[1]s in --sources and without --events-topic "+
		"(docs/how-to/rebuild.md#partitions-were-added-to-the-input)", e.Input, e.Is, e.Was)
}
