package clitest

import (
	"cmp"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

// Values returns the committed values of a topic as a JSON array, one partition after another.
func (s *Served) Values(t *testing.T, topic string) gjson.Result {
	t.Helper()
	client := kafkatest.ClientOf(t, s.Address)
	partitions, err := client.Partitions(topic)
	require.NoError(t, err)
	var values []string
	for _, partition := range partitions {
		_, end, err := (&kafka.Log{Client: client, Topic: topic, Partition: partition}).VisibleBounds(t.Context(), 0)
		require.NoError(t, err)
		for r, err := range kafka.Records(t.Context(), client, topic, partition, 0, end) {
			require.NoError(t, err)
			values = append(values, string(r.Value))
		}
	}
	return gjson.Parse("[" + strings.Join(values, ",") + "]")
}

// AwaitSummarized waits until the summaries of each delivery have these texts at a gjson path. The texts of several
// summaries are separated by blanks, and "-" stands for a missing one.
func (s *Served) AwaitSummarized(t *testing.T, path string, want map[string]string) {
	t.Helper()
	Eventually(t, fmt.Sprintf("the summaries have %v", want), func() (string, bool) {
		got := map[string]string{}
		for _, summary := range s.Values(t, "delivery-summaries").Array() {
			id := summary.Get("delivery_id").Str
			got[id] = strings.TrimSpace(got[id] + " " + cmp.Or(summary.Get(path).String(), "-"))
		}
		return fmt.Sprint(got), maps.Equal(want, got)
	})
}
