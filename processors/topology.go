package processors

import (
	"github.com/lovoo/goka"

	"deliverystat/codecs"
	"deliverystat/processors/exactlyonce"
)

// Topics has the names of all topics and consumer groups of a deployment.
type Topics struct {
	Events        string // input
	DeliveryTable string // changelog of latest-delivery
	Tallies       string // one partition
	CountsTable   string // changelog of count-per-status, one partition
	DeadLetters   string
	Summaries     string
	Desk          string // one partition, compacted: the limits in force, and who has taken a delivery
	History       string // one partition: what was counted in each minute
	DeliveryGroup string // consumer group of the first stage
	CountsGroup   string // consumer group of the second stage

	prefix string
}

// NewTopics returns the default names with the given prefix. If events is not "", it is the
// name of the input, without the prefix.
func NewTopics(prefix, events string) Topics {
	t := Topics{
		Events:        prefix + "delivery-events",
		DeliveryTable: prefix + "latest-delivery-table",
		Tallies:       prefix + "status-tallies",
		CountsTable:   prefix + "count-per-status-table",
		DeadLetters:   prefix + "delivery-events-dead-letter",
		Summaries:     prefix + "delivery-summaries",
		Desk:          prefix + "delivery-desk",
		History:       prefix + "counts-history",
		DeliveryGroup: prefix + "latest-delivery",
		CountsGroup:   prefix + "count-per-status",
		prefix:        prefix,
	}
	if events != "" {
		t.Events = events
	}
	return t
}

// Outputs returns the topics that a deployment writes, without the input.
func (t *Topics) Outputs() []string {
	return []string{t.DeliveryTable, t.Tallies, t.CountsTable, t.DeadLetters, t.Summaries, t.Desk, t.History}
}

// DeskWriter returns the transactional ID that all who write to the desk's topic share, of
// whatever deployment: who begins with it ends the transaction of whoever had it.
func (t *Topics) DeskWriter() string { return t.Desk + "/writer" }

// NormalizeGroup returns the consumer group that republishes a source.
func (t *Topics) NormalizeGroup(source string) string { return t.prefix + "normalize-" + source }

// LatestDelivery is the group graph of the first stage.
func (t *Topics) LatestDelivery() *goka.GroupGraph {
	return goka.DefineGroup(goka.Group(t.DeliveryGroup),
		exactlyonce.InputTopicOf(t.Events, new(codecs.EventCodec)), // or any configured format
		exactlyonce.OutputTopic(t.Tallies),
		exactlyonce.OutputTopic(t.DeadLetters),
		goka.Output(goka.Stream(t.Summaries), new(codecs.SummaryCodec)),
		exactlyonce.TableTopic(), // t.DeliveryTable
	)
}

// CountPerStatus is the group graph of the second stage.
func (t *Topics) CountPerStatus() *goka.GroupGraph {
	return goka.DefineGroup(goka.Group(t.CountsGroup),
		exactlyonce.InputTopic(t.Tallies),
		goka.Persist(new(codecs.TotalsCodec)), // t.CountsTable
	)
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
