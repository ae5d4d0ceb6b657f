// Package serve is the command that runs package service against a Kafka cluster.
package serve
