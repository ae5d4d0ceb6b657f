// Package proxy sits between the service and one broker and injects network faults: it closes
// connections, delays them, or drops the response to a request that the broker has executed.
//
// It parses Kafka protocol frames only to identify requests. Only a judge modifies them, as [LoseMarkers] does. The
// broker must advertise the proxy's address.
package proxy
