// Package helm holds the Helm chart and example values. The script render generates the chart's
// copies of the rules and the dashboard, and deploy/manifests. These are committed, so that tests in
// cmd/deliverystat check the output against the binary, and .ci/chart against Kubernetes schemas.
// The chart takes the flags of serve by name, because a chart value per flag would duplicate the settings.
package helm

//go:generate ./render
