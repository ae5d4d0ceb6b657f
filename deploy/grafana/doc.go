// Package grafana holds the Grafana dashboard, which the module in generate writes. The e2e tests
// run each of its queries against Prometheus.
package grafana

//go:generate go -C generate run . ..
