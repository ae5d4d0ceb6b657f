package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// The closing of the old record's delivery may be among the records that were left out of another partition.
func TestAQuietPartitionStartsWithTheOthers(t *testing.T) {
	f := newFixture(t, roomy)
	old := &kgo.Record{Partition: 2, Timestamp: monday}
	recent := &kgo.Record{Partition: 2, Timestamp: monday.Add(1400 * time.Minute)}
	f.send(kgo.TryCommit, append(scans(0, 1500), old, recent)...)

	f.start()

	require.EqualValues(t, 1, f.ends[2])
}
