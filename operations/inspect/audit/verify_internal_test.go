package audit

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFindingsNameNoTimeBuckets(t *testing.T) {
	buckets := []Difference{{Scope: "~1/", Status: "\x01\x02", Got: Count{Live: 1}}, {Scope: "~2/", Status: "\x03", Want: Count{Live: 1}}}
	var r Report

	r.add("times", buckets)
	r.add("counts", append(buckets, Difference{Status: "DELIVERED", Got: Count{Closed: 1}}))

	require.Len(t, r.Findings, 2)
	require.Equal(t, "times: the closing times of deliveries differ from the recount", r.Findings[0].String())
	require.Equal(t, "counts: all DELIVERED: live 0, recounted 0; closed 1, recounted 0", r.Findings[1].String())
}
