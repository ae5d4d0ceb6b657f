package processors

import (
	"slices"

	"github.com/lovoo/goka"
	"github.com/lovoo/goka/codec"

	"deliverystat/codecs"
	"deliverystat/kafka/exactlyonce"
	"deliverystat/model"
)

// LatestDeliveryGraph returns the Kafka topics of the first stage as a group graph. The codecs describe the
// public formats; only [NewLatestDelivery] can run the graph.
func LatestDeliveryGraph(t *model.Topics) *goka.GroupGraph {
	graph := new(latestDelivery).graph(t, new(codecs.EventCodec), new(codecs.SummaryCodec), new(codec.Bytes))
	// These are written at the end of an epoch, not by callbacks.
	return kafkaEdges(graph, exactlyonce.OutputTopic(t.Tallies), exactlyonce.OutputTopic(t.DeadLetters))
}

// CountPerStatusGraph is like [LatestDeliveryGraph], for the second stage.
func CountPerStatusGraph(t *model.Topics) *goka.GroupGraph {
	return kafkaEdges(countPerStatusGraph(t, new(codec.Bytes), new(codecs.TotalsCodec)))
}

// kafkaEdges returns the topics of a stage's graph and more outputs, for the group member, which calls no
// callback. Visitors and the loop edge run inline, so they need no topic.
func kafkaEdges(g *goka.GroupGraph, outputs ...goka.Edge) *goka.GroupGraph {
	input := g.InputStreams()[0]
	edges := goka.Edges{exactlyonce.InputTopicOf(input.Topic(), input.Codec()), g.GroupTable()}
	return goka.DefineGroup(g.Group(), slices.Concat(edges, outputs, g.OutputStreams())...)
}

// NormalizeGraph is the group graph that republishes a source.
func NormalizeGraph(t *model.Topics, source string) *goka.GroupGraph {
	return goka.DefineGroup(goka.Group(t.NormalizeGroup(source)),
		exactlyonce.InputTopic(source),
		goka.Output(goka.Stream(t.Events), new(codecs.EventCodec)),
		exactlyonce.OutputTopic(t.DeadLetters),
	)
}
