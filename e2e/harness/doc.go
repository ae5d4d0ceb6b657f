// Package harness runs the behaviour suite of processorstest against the real service: several
// processes of the binary on a broker, configured by flags and queried over HTTP.
//
// It depends only on the service's public interface: commands, flags, HTTP and topics.
package harness
