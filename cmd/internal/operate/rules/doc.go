// Package rules is the commands that show and change thresholds and working days.
//
// # Removing thresholds
//
//   - With all, unset and DELETE remove all overrides. If no status has an override, they remove all permanent
//     thresholds.
package rules
