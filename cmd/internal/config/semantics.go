package config

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"deliverystat/counting"
	"deliverystat/kafka"
	"deliverystat/model"
)

// Naming names the topics and groups of one deployment.
type Naming struct {
	TopicPrefix    string `help:"Prefix for the default names of topics, consumer groups and transactional IDs." placeholder:"PREFIX" group:"Topics"`
	EventsTopic    string `help:"Input topic, whose events are counted (default delivery-events)." placeholder:"TOPIC" group:"Topics"`
	DeskTopic      string `help:"Topic for thresholds, claims and acknowledgments (default delivery-desk)." placeholder:"TOPIC" group:"Topics"`
	HistoryTopic   string `help:"Topic for per-minute counts (default counts-history)." placeholder:"TOPIC" group:"Topics"`
	KeyPartitioner string `help:"Partitioner that assigns each delivery to a partition of the input: murmur2 (Java, Debezium), crc32 (librdkafka) or fnv1a (Sarama)." default:"murmur2" oneof:"murmur2,crc32,fnv1a" group:"Topics"`
}

// Check implements [Checker].
func (n *Naming) Check(problems *Problems) {
	if !IsTopicName(n.TopicPrefix + "x") {
		problems.Add("topic-prefix", "want letters, digits, dots, hyphens and underscores, got %q", n.TopicPrefix)
	}
	topics := n.Topics()
	all := append(topics.Outputs(), topics.Events)
	for _, named := range []struct{ flag, topic string }{
		{"events-topic", n.EventsTopic}, {"desk-topic", n.DeskTopic}, {"history-topic", n.HistoryTopic},
	} {
		switch {
		case named.topic == "":
		case !IsTopicName(named.topic):
			problems.Add(named.flag, "want letters, digits, dots, hyphens and underscores, got %q", named.topic)
		case named.flag != "events-topic" && slices.Contains(all[slices.Index(all, named.topic)+1:], named.topic):
			problems.Add(named.flag, "%s is already used as another topic of this deployment", named.topic)
		}
	}
}

// IsTopicName reports whether Kafka accepts s as the name of a topic.
func IsTopicName(s string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
	return s != "" && len(s) <= 249 && s != "." && s != ".." && strings.Trim(s, allowed) == ""
}

// Topics returns the names.
func (n *Naming) Topics() model.Topics {
	topics := model.NewTopics(n.TopicPrefix, n.EventsTopic)
	topics.Desk = cmp.Or(n.DeskTopic, topics.Desk)
	topics.History = cmp.Or(n.HistoryTopic, topics.History)
	return topics
}

// Hasher returns the key hash of the input.
func (n *Naming) Hasher() kafka.Hasher { return kafka.Hasher(n.KeyPartitioner) }

// Window are the settings that decide how long a delivery is kept before it is evicted.
type Window struct {
	AllowedLateness time.Duration `help:"How long a closed delivery is counted as closed, in event time. After that time, a newer status can start a new delivery." default:"24h" group:"Counting"`
	AbandonAfter    time.Duration `help:"Close a live delivery as ABANDONED after this long without an event, in event time; 0 for never." default:"168h" group:"Counting"`
}

// Check implements [Checker].
func (w *Window) Check(problems *Problems) {
	if w.AllowedLateness <= 0 {
		problems.Add("allowed-lateness", "%v is not positive", w.AllowedLateness)
	}
	if w.AbandonAfter < 0 {
		problems.Add("abandon-after", "%v is negative", w.AbandonAfter)
	}
}

// Safety turns off the checks that protect data.
type Safety struct {
	AllowUnsafe bool `help:"Accept settings that may lose data, such as a single broker. For development only." group:"Topics"`
}

// OneBrokerAdvice is the advice about unsafe topics on a cluster with one broker, where no topic setting helps.
const OneBrokerAdvice = "a single broker can lose data; to accept that for development and tests, add --allow-unsafe"

// Semantics are the settings that decide what an event means.
type Semantics struct {
	Window
	Counting
}

// Counting are the settings of [Semantics] that do not affect the topics.
type Counting struct {
	RememberEndings time.Duration `help:"How long to remember that a delivery has ended after its row is evicted, in event time. Older events of unknown deliveries are rejected as late. Needs about 150 bytes of disk space for a delivery of 6 events, and 250 for one of 20." default:"720h" group:"Counting"`
	KeepClosed      time.Duration `help:"How long a closed delivery keeps its row for lookups, lists, notes and the flow, in event time. At most --remember-endings (default: --allowed-lateness)." placeholder:"DURATION" group:"Counting"`
	OrderBy         string        `help:"Order of a delivery's events: event-time or sequence. With sequence, an event without a sequence number is rejected." default:"event-time" oneof:"event-time,sequence" group:"Counting"`
	MaxFuture       time.Duration `help:"Reject an event whose event time is more than this far ahead of its Kafka record timestamp. A closing up to an hour beyond this limit counts at the limit." default:"10m" group:"Counting"`
	TerminalSkew    time.Duration `help:"Order terminal events as if they had happened this much later. For a producer whose clock is slow." default:"0s" group:"Counting"`
	Dimensions      []string      `help:"Fields to count by, comma-separated: region, service, store_id." placeholder:"NAME" group:"Counting"`
}

// CheckUnless adds the problems of the settings. Without allowUnsafe, values that suit only tests are
// problems too.
func (m *Semantics) CheckUnless(allowUnsafe bool, problems *Problems) {
	problems.AddEach(m.Settings(model.BuiltinLifecycle()).Validate(allowUnsafe))
	m.CheckDimensions(problems)
}

// CheckDimensions reports the names that are not dimensions.
func (c *Counting) CheckDimensions(problems *Problems) {
	for _, name := range c.Dimensions {
		if a, ok := model.ParseDimension(name); !ok || a == model.OrderID {
			problems.Add("dimensions", "%q is not one of region, service, store_id", name)
		}
	}
}

// Settings returns the settings of the processors. Call it after Check, because it omits invalid
// dimensions.
func (m *Semantics) Settings(lifecycle *model.Lifecycle) *counting.Settings {
	dimensions, _ := counting.ParseDimensions(m.Dimensions) // Check reports the error
	return &counting.Settings{
		Lifecycle:    lifecycle,
		OrderBy:      counting.Order(m.OrderBy),
		Lateness:     m.AllowedLateness,
		AbandonAfter: m.AbandonAfter,
		MaxFuture:    m.MaxFuture,
		TerminalSkew: m.TerminalSkew,
		Dimensions:   dimensions,

		RememberEndings: m.RememberEndings,
		KeepClosed:      m.KeepClosed,
	}
}
