// Package e2e tests the deliverystat binary as a black box on a real Apache Kafka, in normal use
// and under failures.
//
// Each test specifies one guarantee: it produces input, starts replicas, acts on them, and asserts
// the exact counts that every reader must see afterwards. The tests use only the service's
// commands, HTTP API, metrics and topics.
//
// The suites are packages, divided by what they need besides Kafka: service, board, databases,
// integrations and upgrade. They have the build tag e2e, and need Java 17 and Maven, which downloads
// the broker once. The suites chaos, controls and kubernetes have build tags of their own names.
//
//	make e2e-board
//	go test -tags e2e ./e2e/service -run TestAnEmptyInputServesZeros
//
// The suites are built on these packages:
//
//   - harness has the deployment, and the way to wait for a condition. Start there.
//   - scenario has the producers and the input that several suites share.
//   - external has a package for each outside program, such as Kafka, Chromium and PostgreSQL.
//   - process runs an operating system process, replica a deliverystat serve, and proxy a faulty network.
//   - kafka accesses topics with a different client library than the service uses.
//   - notifications is a consumer that checks the rules of the notification topic.
//   - guide extracts the examples of the documentation.
//
// The tests do not cover performance (see e2e/bench) or behaviour that needs several machines.
package e2e
