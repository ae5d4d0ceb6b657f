package exactlyonce

import (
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

func TestTheGoalIsReadAsWritten(t *testing.T) {
	for _, last := range []lastRecord{{}, {sum: 0xabc}, {sum: 0xabc, before: 2}} {
		want := offsetMetadata{topicID: "1f", last: last, goal: 74}
		got, byProcessor := parseOffsetMetadata(want.String())
		require.True(t, byProcessor)
		require.Equal(t, want, got)
	}
}
