package exactlyonce

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOffsetMetadataIsReadAsWritten(t *testing.T) {
	for _, m := range []offsetMetadata{{"0123", lastRecord{}, 0}, {"0123", lastRecord{0xabc, 0}, 0}, {"0123", lastRecord{0xabc, 12}, 0}} {
		read, byProcessor := parseOffsetMetadata(m.String())
		require.True(t, byProcessor)
		require.Equal(t, m, read)
	}
	_, byProcessor := parseOffsetMetadata("by an operator")
	require.False(t, byProcessor)
}

// Release 0.1.0 verifies the record right before the offset. It must not do so if that is a transaction marker.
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
		got, byProcessor := parseOffsetMetadata(want.String())
		require.True(t, byProcessor)
		require.Equal(t, want, got)

		older := offsetMetadata{goal: 74}
		if _, err := fmt.Sscanf(want.String(), skippedMetadataFormat, &older.topicID, &older.last.sum, &older.last.before); err != nil {
			_, err = fmt.Sscanf(want.String(), metadataFormat, &older.topicID, &older.last.sum)
			require.NoError(t, err)
		}
		require.Equal(t, want, older)
	}
}
