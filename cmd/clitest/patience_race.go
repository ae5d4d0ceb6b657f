//go:build race

package clitest

import "time"

// patience bounds a hang. With the race detector on two busy cores, a demo takes minutes to start.
const patience = 5 * time.Minute
