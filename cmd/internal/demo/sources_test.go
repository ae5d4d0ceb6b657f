package demo_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheTopicKeepsTheProfileOfItsSource(t *testing.T) {
	args := []string{"demo", "--kafka-brokers=127.0.0.1:1", "--topic=scans", "--sources=orders,scans=korean"}

	flags := parseDemo(t, args)

	require.Equal(t, []string{"scans=korean"}, flags.Sources)
}
