// Package integrations tests the service together with other programs: Prometheus, Alertmanager, Helm, an S3
// server, DuckDB, a schema registry, MirrorMaker, Camel, client generators and the Goka examples.
//
//	make e2e-integrations
package integrations
