// Package terminal handles the standard streams of a command.
package terminal
