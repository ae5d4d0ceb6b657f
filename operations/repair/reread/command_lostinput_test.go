package reread_test

import (
	"slices"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
)

// The input loses only its newest records, which were all counted. They include the replacement, but not the event that it retracts.
func TestStatusAsksForRereadAfterTheInputHasLostAReplacement(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const input = "delivery-events"
	address := clitest.Install(t)
	s := newShopAt(t, address, byDepot+"\naliases: {loaded: DELIVERED}")
	clitest.SendTo(t, address, "orders", scan("A", "loaded", time.Minute))
	s.AwaitCounts(t, map[string]int{"DELIVERED": 1})
	var kept []clitest.Record
	for r, err := range kafka.Records(t.Context(), s.client, input, 0, 0, 1) {
		require.NoError(t, err)
		copied := clitest.Record{Key: string(r.Key), Value: string(r.Value), Headers: map[string]string{}}
		for _, h := range r.Headers {
			copied.Headers[string(h.Key)] = string(h.Value)
		}
		kept = append(kept, copied)
	}
	require.Zero(t, s.Stop().Code)
	s.setProfile(byDepot + "\naliases: {loaded: PICKED_UP}")
	s.Served = clitest.ServeInstalled(t, address, s.flags[0], "--accept-new-meaning")
	require.Zero(t, s.repair(s.awaitState(0, 0, profileChanged)).Code)
	s.awaitState(1, 0)

	require.Zero(t, s.Stop().Code)
	s.Administer(t, func(admin sarama.ClusterAdmin) error { return admin.DeleteTopic(input) })
	require.Zero(t, clitest.Invoke(t, "topics", "create", s.Broker, "--partitions=1", "--replication-factor=1").Code)
	clitest.Send(t, address, kept...)
	s.Served = clitest.ServeInstalled(t, address, s.flags[0])
	s.Await(t, `"reason":"topic_replaced"`)
	s.AwaitCounts(t, map[string]int{"DELIVERED": 1})

	status := clitest.Invoke(t, slices.Concat([]string{"status", s.Broker, "--allow-unsafe", "--output=json"}, s.flags)...)
	require.Contains(t, gjson.Get(status.Stdout, `problems.#(detail%"*recreated or truncated*").command`).Str, "deliverystat reread")
	require.Zero(t, s.reread().Code)
	s.AwaitCounts(t, map[string]int{"PICKED_UP": 1})
}
