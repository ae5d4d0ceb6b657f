// Package setup has the commands that prepare a deployment: topics, outbox and simulate. The command profile has a
// package of its own below this one.
package setup
