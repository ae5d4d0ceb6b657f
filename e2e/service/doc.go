// Package service tests counts, warnings, repairs, notifications and logins. It needs only Kafka and, for logins,
// OpenSSL and MIT Kerberos.
//
//	make e2e-service
package service
