// Package replica runs the deliverystat binary: it builds it once, starts `deliverystat serve`
// processes and queries them over HTTP, and runs one-off commands.
//
// It depends only on the service's public interface: commands, flags, HTTP and metrics.
package replica
