package tlsconfig

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"slices"
)

// errAddress is returned for a server that is addressed by IP address, because crypto/tls does not tell which one.
var errAddress = errors.New("a certificate with only a common name was accepted before, so all servers must be addressed by host name")

// LacksDNSNames reports whether err is about a certificate that names its host only in the common name.
func LacksDNSNames(err error) bool {
	mismatch, ok := errors.AsType[x509.HostnameError](err)
	return ok && withCommonName(mismatch.Certificate).VerifyHostname(mismatch.Host) == nil
}

// AcceptCommonName makes a client verify host names as Java and librdkafka do: by the common name, if a
// certificate has no DNS name. crypto/tls has no such option, so this replaces its verification. IP addresses cannot be verified
// then, so use it only after [LacksDNSNames].
func AcceptCommonName(config *tls.Config) {
	roots := config.RootCAs
	config.InsecureSkipVerify = true
	config.VerifyConnection = func(state tls.ConnectionState) error {
		chains, err := verifyChain(roots, state)
		switch {
		case err != nil:
		case state.ServerName == "":
			err = errAddress
		case slices.ContainsFunc(chains, unconstrained):
			err = withCommonName(chains[0][0]).VerifyHostname(state.ServerName)
		default:
			err = chains[0][0].VerifyHostname(state.ServerName)
		}
		if err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
		}
		return nil
	}
}

// unconstrained reports whether no CA restricts DNS names. Such constraints are not checked against the common name.
func unconstrained(chain []*x509.Certificate) bool {
	return !slices.ContainsFunc(chain, func(c *x509.Certificate) bool { return len(c.PermittedDNSDomains)+len(c.ExcludedDNSDomains) > 0 })
}

func withCommonName(c *x509.Certificate) *x509.Certificate {
	if len(c.DNSNames) == 0 && c.Subject.CommonName != "" {
		c = new(*c)
		c.DNSNames = []string{c.Subject.CommonName}
	}
	return c
}
