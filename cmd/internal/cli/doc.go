// Package cli is the command line: the list of commands, their help, and the exit code of an invocation.
// Each command has its own package beside this one, with its flags and its tests.
package cli
