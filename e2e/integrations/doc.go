// Package integrations tests the service together with other programs: Prometheus, Alertmanager, Helm, an S3
// server, DuckDB, a schema registry, MirrorMaker, Camel, client generators and the Goka examples. One test needs iproute2 and
// the right to create namespaces, for requests from another machine.
//
//	make e2e-integrations
package integrations
