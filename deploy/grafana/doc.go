// Package grafana holds the Grafana dashboards, which the module in generate writes. The e2e tests
// run their queries against Prometheus, and the results through Grafana's data library.
package grafana

//go:generate go -C generate run . ..
