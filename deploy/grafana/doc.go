// Package grafana holds the Grafana dashboards, which the module in generate writes. The e2e tests
// run their queries against Prometheus, and the results through Grafana's data library.
//
// To change a dashboard, edit the module in generate, or the warnings' texts in api/board/english.js. Then run
//
//	go generate ./deploy/grafana ./deploy/helm
//
// Annotations mark rollouts and alerts. The variables region and service each select one of the 100 largest values of
// their dimension. A pair of them without recent deliveries has no series, and so is shown as unknown.
package grafana

//go:generate go -C generate run . ..
