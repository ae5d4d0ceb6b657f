// Package kubernetes tests the Helm chart in a real Kubernetes cluster. The API server,
// controllers, scheduler, kubelet, containerd and runc come from conda-forge and Debian,
// and run in their own Linux namespaces on the local machine, next to a real Kafka.
//
// One test follows First day and the Kubernetes page as they are printed, against a broker that requires
// SASL. It ends with the counts of a PostgreSQL table in a real Prometheus, which also scrapes a second cluster,
// with a CronJob that repairs lost events, and with a CronJob that writes the archive to S3.
// A second installs the chart with only a token. A third installs the previous release under the "restricted"
// Pod Security Standard, upgrades it to the real image, performs routine operations on it, and requires exact counts
// after each.
//
// It needs root, Java, Maven, conda or micromamba, and the Debian packages containerd, runc,
// containernetworking-plugins, iproute2, postgresql, prometheus, curl and openssl.
// Run it with `make kubernetes`. The first run installs Kubernetes into e2e/.cache.
// With E2E_BINARY, the pods run that binary, and the release image is not built.
//
// The cluster has one node and no kube-proxy, DNS or network policies, so these are not tested.
// Neither is Strimzi, or the operator of Prometheus, for which the tests stand in.
package kubernetes
