//go:build !race

package clitest

import "time"

// patience bounds a hang, so that a broken test fails within a minute. Nothing is measured.
const patience = 50 * time.Second
