package config

import (
	"cmp"
	"crypto/tls"
	"net"

	"deliverystat/api/access"
)

// WaysToOpenTheAPI names the flags with which the API may serve other machines.
const WaysToOpenTheAPI = "set --api-token-file or --api-jwt-issuer, or accept anonymous readers with --api-allow-anonymous"

// DefaultHTTPAddress is where the API listens without --http-address and without a credential.
const DefaultHTTPAddress = "127.0.0.1:8080"

// Listen are the addresses of the two HTTP servers.
type Listen struct {
	HTTPAddress     string `name:"http-address" help:"Listen address of the API and the board. Only a loopback address is accepted without --api-token-file, --api-jwt-issuer or --api-allow-anonymous. With one of those flags, the default of serve is :8080. Otherwise the default is 127.0.0.1:8080." placeholder:"HOST:PORT" group:"HTTP API"`
	HTTPTLSCertFile string `name:"http-tls-cert-file" help:"Certificate chain to serve the API over TLS (PEM). A changed file is reloaded." placeholder:"FILE" group:"HTTP API"`
	HTTPTLSKeyFile  string `name:"http-tls-key-file" help:"Private key of the server certificate (PEM)." placeholder:"FILE" group:"HTTP API"`
	AdminAddress    string `help:"Listen address of probes, metrics and diagnostics. For a Prometheus on another machine, set :8081." default:"127.0.0.1:8081" placeholder:"HOST:PORT" group:"HTTP API"`
}

// HasCredential reports whether the API authenticates its requests.
func (s *Serve) HasCredential() bool { return s.APITokenFile != "" || s.APIJWTIssuer != "" }

// LoopbackOnly reports whether the API may serve only its own machine.
func (s *Serve) LoopbackOnly() bool { return !s.HasCredential() && !s.APIAllowAnonymous }

// CheckFor checks the addresses of a replica with the settings s. Without an address, the API gets the loopback address.
func (l *Listen) CheckFor(s *Serve, problems *Problems) {
	l.HTTPAddress = cmp.Or(l.HTTPAddress, DefaultHTTPAddress)
	checkAddress("http-address", l.HTTPAddress, problems)
	if s.Has(RoleCounts) && s.LoopbackOnly() && !access.IsLoopback(l.HTTPAddress) {
		problems.Add("http-address", "%q is not a loopback address, so other machines could read every delivery without a credential: %s",
			l.HTTPAddress, WaysToOpenTheAPI)
	}
	checkAddress("admin-address", l.AdminAddress, problems)
	switch {
	case l.HTTPTLSCertFile != "" && l.HTTPTLSKeyFile == "":
		problems.Add("http-tls-key-file", "required by --http-tls-cert-file")
	case l.HTTPTLSKeyFile != "" && l.HTTPTLSCertFile == "":
		problems.Add("http-tls-cert-file", "required by --http-tls-key-file")
	case l.HTTPTLSCertFile != "":
		_, err := tls.LoadX509KeyPair(l.HTTPTLSCertFile, l.HTTPTLSKeyFile)
		problems.AddError("http-tls-cert-file", err)
	}
}

// LocalURL returns the URL at which this machine reaches an API that listens on a valid address.
func LocalURL(address string, usesTLS bool) string {
	scheme := "http"
	if usesTLS {
		scheme = "https"
	}
	host, port, _ := net.SplitHostPort(address)
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "localhost"
	}
	return scheme + "://" + net.JoinHostPort(host, port)
}

// LocalReplica are the settings of serve from which a command finds the replica on its own machine.
type LocalReplica struct {
	HTTPAddress     string `name:"http-address" help:"Listen address of the replica, as for serve (default: 127.0.0.1:8080)." placeholder:"HOST:PORT"`
	HTTPTLSCertFile string `name:"http-tls-cert-file" help:"As for serve. If it is set, the replica at --http-address is asked over TLS." placeholder:"FILE"`
}

// ReplicaURL returns the URL of the replica, and adds the problem of its address.
func (l *LocalReplica) ReplicaURL(problems *Problems) string {
	address := cmp.Or(l.HTTPAddress, DefaultHTTPAddress)
	checkAddress("http-address", address, problems)
	return LocalURL(address, l.HTTPTLSCertFile != "")
}

func checkAddress(flag, address string, problems *Problems) {
	if _, port, err := net.SplitHostPort(address); err != nil || port == "" {
		problems.Add(flag, "want host:port or :port, got %q", address)
	}
}
