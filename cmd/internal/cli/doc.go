// Package cli is the command line: the list of commands, their help, and the exit code of an invocation.
// The commands and their flags are in the packages beside this one: demo, serve, setup, operate and correct.
package cli
