// Package operate groups the commands for running a deployment from day to day: status, verify, explain,
// warnings, rules and archive.
//
// Of the other groups in cmd/internal, these packages may import only serving, repair and base.
package operate
