package processors_test

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
)

func TestAFinalStatusHoldsInAnyOrderOfArrival(t *testing.T) {
	p, err := input.ParseProfile([]byte("name: p\nfinal: [DELIVERED, RETURNED]"))
	require.NoError(t, err)
	s := eternalSettings()
	s.Lifecycle = p.Lifecycle()
	records := []fakeRecord{
		wire("scanned", "PICKED_UP", 1), wire("scanned", "DELIVERED", 2), wire("scanned", "DELIVERING", 3),
		wire("cancelled late", "DELIVERED", 2), wire("cancelled late", "CANCELLED", 3),
		wire("returned", "DELIVERED", 2), wire("returned", "RETURNING", 3), wire("returned", "RETURNED", 4),
		wire("retried", "FAILED", 2), wire("retried", "DELIVERING", 3),
	}
	r := rand.New(rand.NewPCG(1, 2))
	for range 30 {
		r.Shuffle(len(records), func(i, j int) { records[i], records[j] = records[j], records[i] })
		run(t, s, records...).check(
			map[string]string{"scanned": "DELIVERED", "cancelled late": "DELIVERED", "returned": "RETURNED", "retried": "DELIVERING"},
			map[string]int64{"closed DELIVERED": 2, "closed RETURNED": 1, "live DELIVERING": 1})
	}
}

func TestAFinalStatusEndsWithTheEviction(t *testing.T) {
	p, err := input.ParseProfile([]byte("name: p\nfinal: [DELIVERED]"))
	require.NoError(t, err)
	s := eternalSettings()
	s.Lifecycle = p.Lifecycle()
	// The scan is stamped only two hours after the end, but arrives after the eviction.
	scan := wire("scanned", "DELIVERING", 2*3600)
	run(t, s, wire("scanned", "DELIVERED", 1), wire("other", "CREATED", day+3600), scan).check(
		map[string]string{"scanned": "DELIVERING", "other": "CREATED"},
		map[string]int64{"live DELIVERING": 1, "live CREATED": 1})
}
