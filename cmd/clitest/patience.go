//go:build !race

package clitest

import "time"

// patience bounds a hang. Some conditions depend on a timer of one minute, such as the next point of the history.
const patience = 90 * time.Second
