package tlsconfig

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// certify returns a certificate from a template. issuer is nil for a CA.
func certify(t *testing.T, template x509.Certificate, issuer *tls.Certificate) *tls.Certificate {
	t.Helper()
	public, key, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	if template.NotAfter.IsZero() {
		template.NotAfter = time.Now().Add(time.Hour)
	}
	if issuer == nil {
		template.Subject.CommonName, template.IsCA, template.BasicConstraintsValid = "CA", true, true
		issuer = &tls.Certificate{Leaf: &template, PrivateKey: key}
	}
	der, err := x509.CreateCertificate(rand.Reader, &template, issuer.Leaf, public, issuer.PrivateKey)
	require.NoError(t, err)
	leaf, err := x509.ParseCertificate(der)
	require.NoError(t, err)
	return &tls.Certificate{Certificate: [][]byte{der}, Leaf: leaf, PrivateKey: key}
}

func TestACommonNameIsVerifiedAsJavaDoes(t *testing.T) {
	ca, constrained := certify(t, x509.Certificate{}, nil), certify(t, x509.Certificate{PermittedDNSDomains: []string{"other.test"}}, nil)
	var trusted []byte
	for _, c := range []*tls.Certificate{ca, constrained} {
		trusted = append(trusted, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate[0]})...)
	}
	named := func(name string) pkix.Name { return pkix.Name{CommonName: name} }
	address := []net.IP{net.IPv4(192, 0, 2, 1)}
	wrongHost := &x509.HostnameError{}
	for name, c := range map[string]struct {
		host     string
		template x509.Certificate
		issuer   *tls.Certificate
		want     any // a pointer to the type of the error
	}{
		"only a common name":          {"kafka.test", x509.Certificate{Subject: named("Kafka.test")}, ca, nil},
		"a wildcard":                  {"b-1.kafka.test", x509.Certificate{Subject: named("*.kafka.test")}, ca, nil},
		"a common name and addresses": {"kafka.test", x509.Certificate{Subject: named("kafka.test"), IPAddresses: address}, ca, nil},
		"a DNS name":                  {"kafka.test", x509.Certificate{DNSNames: []string{"kafka.test"}}, ca, nil},
		"an address":                  {"192.0.2.1", x509.Certificate{IPAddresses: address}, ca, nil},
		"another common name":         {"kafka.test", x509.Certificate{Subject: named("other.test")}, ca, wrongHost},
		"another DNS name":            {"kafka.test", x509.Certificate{Subject: named("kafka.test"), DNSNames: []string{"other.test"}}, ca, wrongHost},
		"another address":             {"192.0.2.2", x509.Certificate{IPAddresses: address}, ca, wrongHost},
		"an address as common name":   {"192.0.2.1", x509.Certificate{Subject: named("192.0.2.1")}, ca, wrongHost},
		"a CA for other names":        {"kafka.test", x509.Certificate{Subject: named("kafka.test")}, constrained, wrongHost},
		"an unknown CA":               {"kafka.test", x509.Certificate{Subject: named("kafka.test")}, certify(t, x509.Certificate{}, nil), new(x509.UnknownAuthorityError)},
		"expired":                     {"kafka.test", x509.Certificate{Subject: named("kafka.test"), NotAfter: time.Now().Add(-time.Hour)}, ca, new(x509.CertificateInvalidError)},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewUnstartedServer(nil)
			server.TLS = &tls.Config{Certificates: []tls.Certificate{*certify(t, c.template, c.issuer)}, MinVersion: tls.VersionTLS12}
			server.StartTLS()
			defer server.Close()
			config, err := Client{CA: inline("", string(trusted))}.Config()
			require.NoError(t, err)
			config.ServerName = c.host
			dial := func() (net.Conn, error) {
				return (&tls.Dialer{Config: config}).DialContext(t.Context(), "tcp", server.Listener.Addr().String())
			}
			connection, err := dial()
			if LacksDNSNames(err) {
				AcceptCommonName(config)
				config.ServerName = "192.0.2.1"
				_, err = dial()
				require.Error(t, err, "no address can be verified from now on")
				config.ServerName = c.host
				connection, err = dial()
			}
			if c.want != nil {
				require.ErrorAs(t, err, c.want)
				return
			}
			require.NoError(t, err)
			require.NoError(t, connection.Close())
		})
	}
}
