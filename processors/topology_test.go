package processors_test

import (
	"testing"

	"github.com/lovoo/goka"
	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/model"
	"deliverystat/processors"
)

func TestPublicTopicsAreDeclaredWithTheirCodecs(t *testing.T) {
	topics := model.NewTopics("p-", "")
	want := map[string]goka.Codec{
		topics.Events: new(codecs.EventCodec), topics.Summaries: new(codecs.SummaryCodec), topics.CountsTable: new(codecs.TotalsCodec),
	}
	var declared []string
	for _, graph := range []*goka.GroupGraph{
		processors.LatestDeliveryGraph(&topics), processors.CountPerStatusGraph(&topics), processors.NormalizeGraph(&topics, "source"),
	} {
		for _, edge := range graph.AllEdges() {
			if codec, public := want[edge.Topic()]; public {
				require.IsType(t, codec, edge.Codec(), "%s in group %s", edge.Topic(), graph.Group())
				declared = append(declared, edge.Topic())
			}
		}
	}
	require.ElementsMatch(t, []string{topics.Events, topics.Events, topics.Summaries, topics.CountsTable}, declared)
}
