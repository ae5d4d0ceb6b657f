package main

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/peers"
)

// A failure of deliverystat must end the benchmark instead of being retried.
func TestOnlyPeersTryAgain(t *testing.T) {
	for _, c := range []struct {
		contestant contestant
		tries      int
	}{{contestant{}, 1}, {against("", "", peers.Pathway), 3}} {
		tries := 0
		_, err := try(t.Context(), c.contestant, func() (int, error) {
			tries++
			return 0, errors.New("failed")
		})
		require.EqualError(t, err, "failed")
		require.Equal(t, c.tries, tries)
	}
	n, err := try(t.Context(), contestant{}, func() (int, error) { return 7, nil })
	require.NoError(t, err)
	require.Equal(t, 7, n)
}

// Without one peer, the others are still compared, and the report says why it is missing.
func TestUnavailablePeersAreLeftOut(t *testing.T) {
	built := func(err error) builder {
		return func(context.Context, string) (peers.Peer, error) { return peers.Peer{}, err }
	}
	cs := []contestant{{key: "ours"}, against("a", "A", built(fmt.Errorf("%w: no python", peers.ErrUnavailable))), against("b", "B", built(nil))}

	can, missing, err := available(t.Context(), cs)

	require.NoError(t, err)
	require.Equal(t, "ours,b", keys(can))
	require.Equal(t, []string{"A is left out: unavailable: no python"}, missing)
	_, _, err = available(t.Context(), append(cs, against("c", "C", built(errors.New("does not compile")))))
	require.EqualError(t, err, "does not compile")
}

func TestOffCountsEveryDifference(t *testing.T) {
	want := map[string]int64{"CREATED": 5, "DELIVERED": 7}
	require.Zero(t, off(map[string]int64{"CREATED": 5, "DELIVERED": 7, "ASSIGNED": 0}, want))
	require.EqualValues(t, 3, off(map[string]int64{"CREATED": 6, "DELIVERED": 6, "ASSIGNED": 1}, want))
	require.EqualValues(t, 12, off(nil, want))
}
