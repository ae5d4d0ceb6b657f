package offsetmetadata

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOffsetMetadataIsReadAsWritten(t *testing.T) {
	for _, m := range []Metadata{{"0123", LastRecord{}, 0}, {"0123", LastRecord{0xabc, 0}, 0}, {"0123", LastRecord{0xabc, 12}, 0}} {
		read, byProcessor := Parse(m.String())
		require.True(t, byProcessor)
		require.Equal(t, m, read)
	}
	_, byProcessor := Parse("by an operator")
	require.False(t, byProcessor)
}

func TestTheGoalIsReadAsWritten(t *testing.T) {
	for _, last := range []LastRecord{{}, {Sum: 0xabc}, {Sum: 0xabc, Before: 2}} {
		want := Metadata{TopicID: "1f", Last: last, Goal: 74}
		got, byProcessor := Parse(want.String())
		require.True(t, byProcessor)
		require.Equal(t, want, got)
	}
}
