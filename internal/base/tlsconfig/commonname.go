package tlsconfig

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"slices"
	"sync"
)

// acceptCommonName makes a client verify host names as Java and librdkafka do: by the common name, if a
// certificate has no DNS name. crypto/tls has no such option, so this replaces its verification.
func acceptCommonName(config *tls.Config) {
	roots, addresses := config.RootCAs, &serverAddresses{}
	config.InsecureSkipVerify, config.ClientSessionCache = true, addresses
	config.VerifyConnection = func(state tls.ConnectionState) error {
		chains, err := verifyChain(roots, state)
		switch {
		case err != nil:
		case state.ServerName == "":
			err = addresses.verify(chains[0][0])
		default:
			err = verifyName(chains, state.ServerName)
		}
		if err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
		}
		return nil
	}
}

// verifyName verifies a DNS name. Name constraints were checked only against the alternative names, so under
// them the common name does not count.
func verifyName(chains [][]*x509.Certificate, name string) error {
	leaf := *chains[0][0]
	unconstrained := slices.ContainsFunc(chains, func(chain []*x509.Certificate) bool {
		return !slices.ContainsFunc(chain, func(c *x509.Certificate) bool { return len(c.PermittedDNSDomains)+len(c.ExcludedDNSDomains) > 0 })
	})
	if len(leaf.DNSNames) == 0 && leaf.Subject.CommonName != "" && unconstrained {
		leaf.DNSNames = []string{leaf.Subject.CommonName}
	}
	return leaf.VerifyHostname(name)
}

// serverAddresses records the IP addresses of the servers of one client. VerifyConnection is told no server name for
// them, but each handshake looks its server up in the session cache. This one never has a session.
type serverAddresses struct {
	mu  sync.Mutex
	all []string
}

// Get implements tls.ClientSessionCache.
func (s *serverAddresses) Get(server string) (*tls.ClientSessionState, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if net.ParseIP(server) != nil && !slices.Contains(s.all, server) {
		s.all = append(s.all, server)
	}
	return nil, false
}

// Put implements tls.ClientSessionCache.
func (*serverAddresses) Put(string, *tls.ClientSessionState) {}

// verify requires a certificate for one of the addresses. They are the brokers of one cluster, which
// are trusted alike.
func (s *serverAddresses) verify(leaf *x509.Certificate) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var err error = x509.HostnameError{Certificate: leaf}
	for _, address := range s.all {
		if err = leaf.VerifyHostname(address); err == nil {
			break
		}
	}
	return err
}
