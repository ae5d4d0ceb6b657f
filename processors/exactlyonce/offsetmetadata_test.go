package exactlyonce

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOffsetMetadataIsReadAsWritten(t *testing.T) {
	for _, m := range []offsetMetadata{{"0123", lastRecord{}, 0}, {"0123", lastRecord{0xabc, 0}, 0}, {"0123", lastRecord{0xabc, 12}, 0}} {
		read, ours := parseOffsetMetadata(m.String())
		require.True(t, ours)
		require.Equal(t, m, read)
	}
	_, ours := parseOffsetMetadata("by an operator")
	require.False(t, ours)
}

// A replica of release 0b679f4 looks for the record right before the offset. Where a
// transaction marker stands there it must not look.
func TestFormerReleasesIgnoreSkippedOffsets(t *testing.T) {
	var topic string
	var sum uint64
	_, err := fmt.Sscanf(offsetMetadata{"0123", lastRecord{0xabc, 12}, 0}.String(), "epoch %s %x", &topic, &sum)
	require.NoError(t, err)
	require.Equal(t, "0123", topic)
	require.Zero(t, sum)
}

func TestTheGoalIsReadAsWrittenAndOlderReleasesIgnoreIt(t *testing.T) {
	for _, last := range []lastRecord{{}, {sum: 0xabc}, {sum: 0xabc, before: 2}} {
		want := offsetMetadata{topicID: "1f", last: last, goal: 74}
		got, ours := parseOffsetMetadata(want.String())
		require.True(t, ours)
		require.Equal(t, want, got)

		older := offsetMetadata{goal: 74}
		if _, err := fmt.Sscanf(want.String(), skippedMetadataFormat, &older.topicID, &older.last.sum, &older.last.before); err != nil {
			_, err = fmt.Sscanf(want.String(), metadataFormat, &older.topicID, &older.last.sum)
			require.NoError(t, err)
		}
		require.Equal(t, want, older)
	}
}
