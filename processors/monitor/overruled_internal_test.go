package monitor

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func TestFreeTextDisplacesNoFrequentOverruledStatus(t *testing.T) {
	var all overruledStatuses
	all.add("RATED", 1, 3)
	all.add("RATED", 2, 3)
	for i := range 100 {
		all.add(fmt.Sprint("text ", i), 3, 3)
	}
	require.Equal(t, overruledStatuses{{Name: "RATED", Events: 2, At: 2}, {Name: "text 98", Events: 1, At: 3}, {Name: "text 99", Events: 1, At: 3}}, all)
}

func TestAnOverruledStatusIsDroppedOnceItIsOldOrListed(t *testing.T) {
	all := overruledStatuses{{Name: "TIPPED", At: 1}, {Name: "RATED", At: 2}, {Name: "in_transit", At: 2}}
	all.expire(2, model.BuiltinLifecycle())
	require.Equal(t, overruledStatuses{{Name: "RATED", At: 2}}, all)
}
