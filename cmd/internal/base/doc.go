// Package base groups what the commands share: flags, connections, input files, the terminal and exit codes.
//
// These packages import no other group in cmd/internal.
package base
