package stored_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/stored"
	"deliverystat/model"
)

func FuzzPastCountsHave(f *testing.F) {
	past := &model.PastCounts{Scopes: []model.ScopeCounts{{}, {Scope: "region=city-30"}}, Complete: "service"}
	for _, scope := range []string{"region=city-30", "region=city-3", "service=express", "store_id=7"} {
		f.Add(stored.AppendPastCounts(nil, past), scope)
	}
	f.Fuzz(func(t *testing.T, record []byte, scope string) {
		has := stored.PastCountsHave(record, scope)
		if decoded, err := stored.ReadPastCounts(record); err == nil {
			_, want := decoded.Scope(scope)
			require.Equal(t, want, has)
		}
	})
}
