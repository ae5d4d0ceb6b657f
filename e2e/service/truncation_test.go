//go:build e2e

package service_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/behavior"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// A leader takes events alone and dies. Its follower is elected without them, and has more events than the lost ones
// by the time the replica fetches again.
func TestATruncatedSourceIsNoticed(t *testing.T) {
	t.Parallel()
	brokers := onThreeBrokers(t, &behavior.Config{})
	d := harness.NewDeploymentOn(t, brokers)
	d.MustRun([]string{"topics", "create", "--replication-factor=3", fmt.Sprint("--partitions=", harness.Partitions)})
	source, first, second := sourceBesideItsCoordinator(d)
	send := func(from, to int, status string, minutes int) {
		var records []kafka.Record
		for i := from; i < to; i++ {
			r := d.RecordWith(fmt.Sprint("D-", i), status, minutes)
			r.Topic, r.Partition = source, 0
			records = append(records, r)
		}
		d.Produce(records...)
	}
	one := d.Serve("one", "--sources="+source, "--session-timeout=5m") // a new session would check the log anyway
	await := func(want string) { harness.AwaitValue(t, one, "/v1/counts", "[live,warnings.#.reason]", want) }
	send(0, 100, "CREATED", -9)
	await("[100]")

	require.NoError(t, brokers.StopNode(first))
	send(100, 110, "CREATED", -8)
	await("[110]") // a clean election raises nothing

	send(110, 160, "CREATED", -7)
	await("[160]")
	require.NoError(t, one.Pause())
	require.NoError(t, brokers.KillNode(second))
	require.NoError(t, brokers.StartNode(first))
	harness.Eventually(t, "the outdated node is the leader", func() (string, bool) {
		now, _, err := d.Client.Replicas(t.Context(), source, 0)
		return fmt.Sprint(now, err), int(now) == first
	})
	d.Client = harness.Connect(t, brokers) // the sequence numbers of the former producer are lost too
	send(0, 80, "DELIVERED", -3)
	require.NoError(t, brokers.StartNode(second))
	waitInSync(t, d.Client) // so that no failed commit starts a new session
	require.NoError(t, one.Resume())

	// A consumer that continues at its offset skips 60 of the 80 closings.
	await(`[80,["topic_replaced"]]`)
}

// sourceBesideItsCoordinator creates a source whose two nodes do not coordinate its consumer group. So the
// replica keeps its session while those nodes stop.
func sourceBesideItsCoordinator(d *harness.Deployment) (source string, leader, follower int) {
	ctx, tries := d.T.Context(), 0
	harness.Eventually(d.T, "the third node is the coordinator", func() (string, bool) {
		tries++
		source = d.Topic(fmt.Sprint("orders-", tries))
		require.NoError(d.T, d.Client.CreateTopics(ctx, kafka.Topic{
			Name: source, Partitions: 1, Replicas: 2, Configs: map[string]string{"unclean.leader.election.enable": "true"},
		}))
		first, others, errReplicas := d.Client.Replicas(ctx, source, 0)
		coordinator, errCoordinator := d.Client.Coordinator(ctx, d.Topic("normalize-"+source))
		if err := errors.Join(errReplicas, errCoordinator); err != nil || len(others) != 1 {
			return fmt.Sprint(others, err), false
		}
		leader, follower = int(first), int(others[0])
		return fmt.Sprint(coordinator), coordinator != first && coordinator != others[0]
	})
	return source, leader, follower
}
