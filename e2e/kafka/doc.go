// Package kafka reads and writes topics for tests. It uses a different client library than the
// service, so that a client bug cannot affect both sides and go unnoticed.
//
// It does not hash keys: a test specifies the partition of each record.
package kafka
