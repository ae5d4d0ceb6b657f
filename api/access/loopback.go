package access

import (
	"net/netip"
	"net/url"
	"strings"
)

// HostName returns the name in a HOST:PORT or a Host header, in lower case, without port, brackets and final dot.
func HostName(address string) string {
	return strings.TrimSuffix(strings.ToLower((&url.URL{Host: address}).Hostname()), ".")
}

// IsLoopback reports whether an address, with or without a port, has the host localhost or a loopback IP address.
// It resolves no name, because the owner of a name decides where that name leads.
func IsLoopback(address string) bool {
	name := HostName(address)
	ip, err := netip.ParseAddr(name)
	return name == "localhost" || err == nil && ip.IsLoopback()
}

// IsLoopbackHost reports whether a Host header names the client's own machine. That includes the names below
// localhost, which nobody can register (RFC 6761).
func IsLoopbackHost(host string) bool {
	return IsLoopback(host) || strings.HasSuffix(HostName(host), ".localhost")
}
