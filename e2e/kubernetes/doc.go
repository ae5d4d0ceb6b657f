// Package kubernetes runs the chart in a real Kubernetes: API server, controllers,
// scheduler, kubelet, containerd and runc, built from Go modules and Debian's
// packages, in namespaces of their own on this machine, beside a real Kafka. It
// installs the real image under Pod Security "restricted", does to it what a
// platform team does on a day, and demands exact counts after each.
//
// It needs root, Java, Maven, and Debian's containerd, runc,
// containernetworking-plugins and iproute2. `make kubernetes` runs it: the first
// time it builds Kubernetes, which takes a while, and keeps it among the user's
// caches (~/.cache/deliverystat; `make clean` deletes it). Nothing else is
// left on the machine.
//
// What is not promised: anything of kube-proxy, of DNS, of network policies or of
// several nodes, which this cluster does not have.
package kubernetes
