// Package kubernetes tests the Helm chart in a real Kubernetes cluster. The API server,
// controllers, scheduler, kubelet, containerd and runc are built from Go modules and Debian
// packages, and run in their own Linux namespaces on the local machine, next to a real Kafka. The
// test installs the previous release under the "restricted" Pod Security Standard, upgrades it to
// the real image, performs routine operations on it, and requires exact counts after each.
//
// It needs root, Java, Maven, and the Debian packages containerd, runc,
// containernetworking-plugins and iproute2. Run it with `make kubernetes`. The first run builds
// Kubernetes, which takes a while, and caches it in ~/.cache/deliverystat (`make clean` deletes
// it). Nothing else is left on the machine.
//
// The cluster has one node and no kube-proxy, DNS or network policies, so these are not tested.
package kubernetes
