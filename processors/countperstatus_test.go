package processors

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

// These tests run the callbacks on a stock goka.Processor under goka/tester; see gokatester_test.go.

func TestATotalIsTheSumOfThePartitions(t *testing.T) {
	p := startCountPerStatus(t)

	p.send(0, model.AllScope, counts{"CREATED": 2})
	p.send(1, model.AllScope, counts{"CREATED": 5, "PICKED_UP": 1})
	p.send(1, "region=seoul", counts{"CREATED": 3})

	require.Equal(t, counts{"CREATED": 7, "PICKED_UP": 1}, p.total(model.AllScope))
	require.Equal(t, counts{"CREATED": 3}, p.total("region=seoul"))
}

func TestANewTallyRetractsThePreviousOne(t *testing.T) {
	p := startCountPerStatus(t)
	p.send(0, model.AllScope, counts{"CREATED": 2})
	p.send(1, model.AllScope, counts{"CREATED": 5})

	p.send(0, model.AllScope, counts{"ASSIGNED": 1, "CREATED": 1}) // one delivery of partition 0 was assigned

	require.Equal(t, counts{"ASSIGNED": 1, "CREATED": 6}, p.total(model.AllScope))
}

func TestADuplicateTallyChangesNothing(t *testing.T) {
	p := startCountPerStatus(t)

	p.send(0, model.AllScope, counts{"CREATED": 2})
	p.send(0, model.AllScope, counts{"CREATED": 2})

	require.Equal(t, counts{"CREATED": 2}, p.total(model.AllScope))
	require.Equal(t, []string{"c/0/ row", "t/ row"}, p.changelog())
}

func TestAnEmptyScopeEndsInTombstones(t *testing.T) {
	p := startCountPerStatus(t)
	p.send(0, "region=seoul", counts{"CREATED": 1})
	p.send(0, model.AllScope, counts{"CREATED": 1})
	p.changelog()

	p.send(0, "region=seoul", counts{})
	p.send(0, model.AllScope, counts{})

	require.Equal(t, []string{"c/0/region=seoul tombstone", "t/region=seoul tombstone", "c/0/ tombstone", "t/ row"}, p.changelog())
	require.Empty(t, p.total(model.AllScope))
}
