// Package e2e tests the deliverystat binary as a black box on a real Apache Kafka, in normal use
// and under failures.
//
// Each test specifies one guarantee: it produces input, starts replicas, acts on them, and asserts
// the exact counts that every reader must see afterwards. The tests use only the service's
// commands, HTTP API, metrics and topics.
//
// They need Java 17 and Maven, which downloads the broker's jars once, and run only with the build
// tag e2e:
//
//	go test -tags e2e ./e2e/...
//
// The subpackages provide the tooling: process runs an operating system process, broker a Kafka
// cluster and replica a deliverystat serve, and kafka accesses topics with a different client
// library than the service uses. notifications is a consumer that checks the rules of their topic.
//
// The tests do not cover performance (see e2e/bench) or behaviour that needs several machines.
package e2e
