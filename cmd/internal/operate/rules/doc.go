// Package rules is the commands that show and change thresholds and working days.
package rules
