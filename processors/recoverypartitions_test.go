package processors_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
)

func TestRejectsATableBuiltForFewerPartitions(t *testing.T) {
	f := run(t, shortSettings(), wire("a", "CREATED", 1))
	f.partitions = 2
	f.cfg.AcceptNewMeaning = true // does not waive it
	var added *model.PartitionsError
	require.ErrorAs(t, f.tryAssign(), &added)
	require.Equal(t, []int{1, 2}, []int{added.Was, added.Is})
}
