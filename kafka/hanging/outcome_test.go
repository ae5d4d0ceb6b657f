package hanging

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheOutcomeOfEachPartition(t *testing.T) {
	first, second := transactionKey{epoch: 3, timestamp: 100}, transactionKey{epoch: 3, timestamp: 200}
	table := func(keys ...transactionKey) openPartition { return openPartition{keys: keys} }
	input := func(keys ...transactionKey) openPartition { return openPartition{keys: keys, repeatable: true} }
	for name, c := range map[string]struct {
		partitions    []openPartition
		first, second evidence
		want          []bool // whether each partition commits
	}{
		"nothing shows the outcome": {partitions: []openPartition{table(first), input(first)}, want: []bool{false, false}},
		"a store has the rows":      {partitions: []openPartition{table(first), input(first)}, first: evidence{acknowledged: true}, want: []bool{true, true}},
		"a commit has arrived":      {partitions: []openPartition{table(first), input(first)}, first: evidence{commitMarker: true}, want: []bool{true, true}},
		"an ordinary abort has ended a part of an acknowledged transaction": {
			partitions: []openPartition{table(first)}, first: evidence{acknowledged: true, abortMarker: true}, want: []bool{false},
		},
		"a commit has arrived, and an ordinary abort elsewhere": {
			partitions: []openPartition{table(first)}, first: evidence{commitMarker: true, abortMarker: true}, want: []bool{true},
		},
		"a commit and an abort hang in different partitions": {
			partitions: []openPartition{table(first), table(second)},
			first:      evidence{commitMarker: true}, second: evidence{abortMarker: true}, want: []bool{true, false},
		},
		"a later commit hangs behind a transaction": {
			partitions: []openPartition{table(first, second), table(first)}, second: evidence{acknowledged: true}, want: []bool{true, true},
		},
		"half an epoch hangs behind a commit": {
			partitions: []openPartition{table(first, second), input(first, second), table(first)},
			first:      evidence{commitMarker: true}, want: []bool{false, true, true},
		},
		"half an epoch hangs behind a commit that has no marker anywhere": {
			partitions: []openPartition{table(first, second), table(first)}, first: evidence{acknowledged: true}, want: []bool{false, false},
		},
	} {
		t.Run(name, func(t *testing.T) {
			commits := decide(c.partitions, map[transactionKey]evidence{first: c.first, second: c.second})

			var got []bool
			for i := range c.partitions {
				got = append(got, commits.ofPartition(&c.partitions[i]))
			}
			require.Equal(t, c.want, got)
		})
	}
}

func TestAWriteOnlyPartitionIsAbortedOnlyWithItsTransaction(t *testing.T) {
	commits := outcomes{{timestamp: 100}: true, {timestamp: 200}: false}

	require.True(t, commits.ofWriteOnly(100, evidence{}))
	require.False(t, commits.ofWriteOnly(200, evidence{}))
	require.False(t, commits.ofWriteOnly(300, evidence{abortMarker: true}))
	require.True(t, commits.ofWriteOnly(300, evidence{abortMarker: true, commitMarker: true}))
	require.True(t, commits.ofWriteOnly(-1, evidence{}), "an abort could lose summaries")
}

func TestPendingOffsetsFollowTheLastEpoch(t *testing.T) {
	require.False(t, commitsOffsets(nil))
	require.True(t, commitsOffsets([]lastOutcome{{4, true}, {3, false}, {4, true}}))
	require.False(t, commitsOffsets([]lastOutcome{{4, true}, {4, false}}))
	require.False(t, commitsOffsets([]lastOutcome{{4, true}, {5, false}}))
}
