// Package profile is the commands profile check and profile propose. Package proposal makes the proposals.
package profile
