package table_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/model"
	"deliverystat/operations/inspect/table"
)

func TestCountedOffsetsAreThoseOfThePresentLog(t *testing.T) {
	counts := []model.PartitionCounts{
		{Partition: 0, TopicID: "present", Position: 1017, Excess: 993},
		{Partition: 1, TopicID: "present", Position: 58},
		{Partition: 2, TopicID: "former", Position: 7},
	}

	require.Equal(t, []int64{24, 58, 0}, table.CountedOffsets(counts, "present", 3))
}
