// Package service tests counts, warnings, repairs, notifications and logins. It needs Kafka. The tests of logins
// also need OpenSSL and MIT Kerberos, and the tests of sizes install Helm.
//
//	make e2e-service
package service
