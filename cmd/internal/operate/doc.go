// Package operate has the commands for running a deployment from day to day: warnings and archive. The commands
// counts, rules, status, verify and explain print more, and so have packages of their own below this one.
package operate
