// Package verify fetches counts from a running replica for package audit to check, reads what their warnings need,
// and prints the reports of the verify and explain commands.
package verify
