// Package kubernetes tests the Helm chart in a real Kubernetes cluster. The API server,
// controllers, scheduler, kubelet, containerd and runc are built from Go modules and Debian
// packages, and run in their own Linux namespaces on the local machine, next to a real Kafka.
//
// One test follows First day and the Kubernetes page as they are printed, against a broker that requires
// SASL. It ends with the counts of a PostgreSQL table in a real Prometheus, which also scrapes a second cluster.
// Another installs the previous release under the "restricted" Pod Security Standard, upgrades it to
// the real image, performs routine operations on it, and requires exact counts after each.
//
// It needs root, Java, Maven, and the Debian packages containerd, runc,
// containernetworking-plugins, iproute2, postgresql, prometheus, curl and openssl.
// Run it with `make kubernetes`. The first run builds
// Kubernetes, which takes a while, and caches it in ~/.cache/deliverystat (`make clean` deletes
// it). Nothing else is left on the machine.
//
// The cluster has one node and no kube-proxy, DNS or network policies, so these are not tested.
// Neither are the operators of Prometheus and Strimzi, for which the tests stand in.
package kubernetes
