// Package version is the command that describes the binary, and prints the licenses of its modules.
package version
