package hanging

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheRemedyHasOneCommandForEachPlace(t *testing.T) {
	table := Report{Transaction: Transaction{Topic: "table", Partition: 2, Offset: 40, Producer: 7}}
	offsets := Report{Transaction: Transaction{Group: "group", Producer: UnknownProducer}, Coordinator: 3}

	expired := NewRemedy([]Report{table, table}, "tool")
	require.Equal(t, "tool abort --topic table --partition 2 --start-offset 40", expired.Command())
	require.Equal(t, "a transaction of producer 7 hangs at offset 40 of topic table, partition 2, and no replica can end it, "+
		"because its transactional ID has expired: stop the replicas, run the command with the permission Alter on the cluster, "+
		"and start the replicas", expired.String())

	hidden := NewRemedy([]Report{offsets, table}, "tool")
	require.Equal(t, expired.Command()+"; tool find-hanging --broker-id 3 --topic __consumer_offsets --max-transaction-timeout 1", hidden.Command())
	require.Contains(t, hidden.String(), "(1 of 2 places): if that lasts for a minute while the replicas are running, stop")
}

// Java's hash codes of these names are 99162322, -1491872347 and the smallest integer.
func TestOffsetsPartitionFollowsJava(t *testing.T) {
	for group, want := range map[string]int32{"hello": 22, "normalize-orders": 47, "polygenelubricants": 0} {
		require.Equal(t, want, offsetsPartition(group, 50), group)
	}
}
