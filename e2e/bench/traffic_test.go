package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRequestsAreTheSegmentsOfOneProcessToTheBrokers(t *testing.T) {
	const listing = `ESTAB 0 0 127.0.0.1:40001 127.0.0.1:9092 users:(("deliverystat",pid=71,fd=9)) cubic segs_out:90 data_segs_out:40 data_segs_in:39
ESTAB 0 0 [::ffff:127.0.0.1]:40002 [::ffff:127.0.0.1]:9092 users:(("java",pid=71,fd=10)) cubic data_segs_out:7
ESTAB 0 0 127.0.0.1:8080 127.0.0.1:40003 users:(("deliverystat",pid=71,fd=11)) cubic data_segs_out:500
ESTAB 0 0 127.0.0.1:40004 127.0.0.1:9092 users:(("bench",pid=712,fd=3)) cubic data_segs_out:600
`
	after := traffic{requests: segmentsSent(listing, 71, []string{"localhost:9092"})}

	require.Equal(t, map[string]int64{"127.0.0.1:40001": 40, "[::ffff:127.0.0.1]:40002": 7}, after.requests)
	require.EqualValues(t, 17, after.requestsSince(traffic{requests: map[string]int64{"127.0.0.1:40001": 30}}))
}

func TestEveryOtherRoundHasTheOppositeOrder(t *testing.T) {
	names, order := []string{"a", "b", "c"}, ""
	for round := range 3 {
		for i, name := range inTurn(round, names) {
			require.Equal(t, names[i], name)
			order += name
		}
	}
	require.Equal(t, "abccbaabc", order)
}
