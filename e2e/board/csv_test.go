//go:build e2e

package board_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheCSVFileSaysWhatIsStored(t *testing.T) {
	t.Parallel()
	s := startShift(t)
	ids := s.produceFor(t, "R", 2)
	claimAs(t, s.replica, "kim", ids[1])
	s.Produce(s.RecordWith(ids[1], "DELIVERING", -1, courierField, "R"))
	awaitStored(t, s.replica, ids[1], "[taken,owner]", `["kim"]`)
	for i, note := range []string{"０１０１２３４５６７８", "＝1+1"} {
		changeAs(t, s.replica, "park", "/v1/deliveries/"+ids[i]+"/notes/1", `{"note":"`+note+`"}`)
	}
	s.openCourier(t, "R", 2)

	saved := savedCSV(t, s.page)

	t.Run("earlier claims name only who has claimed", func(t *testing.T) {
		require.Empty(t, saved[ids[0]]["Earlier claims"])
		require.Regexp(t, `^last claimed by kim at [\d :-]+$`, saved[ids[1]]["Earlier claims"])
	})
	t.Run("full-width digits and signs stay text", func(t *testing.T) {
		require.Equal(t, []string{`="０１０１２３４５６７８"`, `="＝1+1"`}, []string{saved[ids[0]]["Note"], saved[ids[1]]["Note"]})
	})
}
