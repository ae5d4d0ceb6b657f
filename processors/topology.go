package processors

import (
	"slices"

	"github.com/lovoo/goka"
	"github.com/lovoo/goka/codec"

	"deliverystat/codecs"
	"deliverystat/kafka/exactlyonce"
)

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

// LatestDelivery returns the Kafka topics of the first stage as a group graph. The codecs describe the
// public formats; only [NewLatestDelivery] can run the graph.
func (t *Topics) LatestDelivery() *goka.GroupGraph {
	graph := new(latestDelivery).graph(t, new(codecs.EventCodec), new(codecs.SummaryCodec), new(codec.Bytes))
	// These are written at the end of an epoch, not by callbacks.
	return kafkaEdges(graph, exactlyonce.OutputTopic(t.Tallies), exactlyonce.OutputTopic(t.DeadLetters))
}

// CountPerStatus is like [Topics.LatestDelivery], for the second stage.
func (t *Topics) CountPerStatus() *goka.GroupGraph {
	return kafkaEdges(countPerStatusGraph(t, new(codec.Bytes), new(codecs.TotalsCodec)))
}

// kafkaEdges returns the topics of a stage's graph and more outputs, for the group member, which calls no
// callback. Visitors and the loop edge run inline, so they need no topic.
func kafkaEdges(g *goka.GroupGraph, outputs ...goka.Edge) *goka.GroupGraph {
	input := g.InputStreams()[0]
	edges := goka.Edges{exactlyonce.InputTopicOf(input.Topic(), input.Codec()), g.GroupTable()}
	return goka.DefineGroup(g.Group(), slices.Concat(edges, outputs, g.OutputStreams())...)
}

// Normalize is the group graph that republishes a source.
func (t *Topics) Normalize(source string) *goka.GroupGraph {
	return goka.DefineGroup(goka.Group(t.NormalizeGroup(source)),
		exactlyonce.InputTopic(source),
		goka.Output(goka.Stream(t.Events), new(codecs.EventCodec)),
		exactlyonce.OutputTopic(t.DeadLetters),
	)
}

// Graphs returns the graphs of all groups of a deployment: they name all topics
// that it reads and writes.
func (t *Topics) Graphs(sources ...string) []*goka.GroupGraph {
	graphs := []*goka.GroupGraph{t.LatestDelivery(), t.CountPerStatus()}
	for _, source := range sources {
		graphs = append(graphs, t.Normalize(source))
	}
	return graphs
}
