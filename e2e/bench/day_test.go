package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOnlyTheCompilationWithinAWindowIsSubtracted(t *testing.T) {
	window := measurement{Wall: 20 * time.Second, CPU: 5 * time.Second, BrokerCPU: 8 * time.Second}
	start := compilerCPU{system: 30 * time.Second, brokers: 60 * time.Second}
	end := compilerCPU{system: 33 * time.Second, brokers: 62 * time.Second}

	system, brokers := sharesOfACore(window, start, end)

	require.InDelta(t, 0.1, system, 1e-9)
	require.InDelta(t, 0.3, brokers, 1e-9)
}
