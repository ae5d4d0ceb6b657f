// Package upgrade tests upgrades from earlier releases, rollbacks, and the data that those releases have stored.
// Besides Kafka, it needs their binaries in bin, which the Makefile builds from the Git history.
//
//	make e2e-upgrade
package upgrade
