package exactlyonce

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka/offsetmetadata"
)

// In every case the topic has the ID 1f, and its log has the offsets 100 to 199.
func TestChoiceOfTheStartOffset(t *testing.T) {
	const epoch = "epoch 1f abc"
	last := offsetmetadata.LastRecord{Sum: 0xabc}
	for name, tt := range map[string]struct {
		committed int64
		metadata  string
		verified  int64 // offset of the record that is compared; 0 for none
		differs   bool
		want      Input
	}{
		"a new group":                      {-1, "", 0, false, Input{Start: 100}},
		"a processor's commit":             {150, epoch, 149, false, Input{Start: 150, Ours: true, last: last}},
		"at the end of the log":            {200, epoch, 199, false, Input{Start: 200, Ours: true, last: last}},
		"at the start of the log":          {100, epoch, 0, false, Input{Start: 100, Ours: true, last: last}},
		"after two transaction markers":    {150, "epoch 1f 0 abc 2", 147, false, Input{Start: 150, Ours: true, last: offsetmetadata.LastRecord{Sum: 0xabc, Before: 2}}},
		"without a checksum":               {150, "epoch 1f 0", 0, false, Input{Start: 150, Ours: true}},
		"during a rewind":                  {150, epoch + " until 180", 149, false, Input{Start: 150, Ours: true, Goal: 180, last: last}},
		"retention deleted unread records": {60, epoch, 0, false, Input{Start: 100, Lost: 40, Ours: true, last: last}},
		"the log was truncated":            {201, epoch, 0, false, Input{Start: 100, Ours: true, last: last}},
		"truncated and written again":      {150, epoch, 149, true, Input{Start: 100, Ours: true, Replaced: true}},
		"the topic was recreated":          {150, "epoch 2e abc", 0, false, Input{Start: 100, Ours: true, Replaced: true}},
		"recreated, so nothing is lost":    {60, "epoch 2e abc", 0, false, Input{Start: 100, Ours: true, Replaced: true}},
		"an operator's reset":              {120, "", 0, false, Input{Start: 120}},
		"an operator's comment":            {120, "replay until 180", 0, false, Input{Start: 120}},
		"a reset to deleted records":       {0, "", 0, false, Input{Start: 100, Lost: 100}},
	} {
		t.Run(name, func(t *testing.T) {
			in := Input{TopicID: "1f", LogStart: 100, LogEnd: 200, Committed: tt.committed}
			want := tt.want
			want.TopicID, want.LogStart, want.LogEnd, want.Committed = in.TopicID, in.LogStart, in.LogEnd, in.Committed

			offset, sum := recordToVerify(in, tt.metadata)

			if tt.verified == 0 {
				require.Zero(t, sum)
			} else {
				require.Equal(t, tt.verified, offset)
				require.Equal(t, last.Sum, sum)
			}
			require.Equal(t, want, chooseStart(in, tt.metadata, tt.differs))
		})
	}
}
