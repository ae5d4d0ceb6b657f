// Package upgrade tests the data that each release has stored, and the rolling upgrade from the latest release.
// Besides Kafka, it needs the binary of that release in bin, which the Makefile builds from the Git history.
//
//	make e2e-upgrade
package upgrade
