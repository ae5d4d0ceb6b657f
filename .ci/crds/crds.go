// Package crds imports the types of the Prometheus Operator, so that .ci/chart can generate their schemas with
// controller-gen.
package crds

import _ "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1" // the types
