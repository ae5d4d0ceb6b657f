package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/broker"
)

// certificate returns a server's certificate for loopback, and its PEM with its key.
func certificate(t *testing.T, of *httptest.Server) (tls.Certificate, string) {
	t.Helper()
	pair := of.TLS.Certificates[0]
	secret, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	require.NoError(t, err)
	return pair, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[0]})) +
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}))
}

// With a certificate, the API is served over TLS, and the demo says so.
func TestTheAPIIsServedOverTLS(t *testing.T) {
	t.Parallel()
	example := httptest.NewTLSServer(http.NotFoundHandler()) // has a certificate, and a client that trusts it
	t.Cleanup(example.Close)
	_, text := certificate(t, example)
	dir := t.TempDir()
	certFile, keyFile := filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key")
	write(t, certFile, text)
	write(t, keyFile, text)
	httpAddress, admin := freeAddress(t), freeAddress(t)

	out, stop := background(t, "demo", "--http-tls-cert-file="+certFile, "--http-tls-key-file="+keyFile,
		"--http-address="+httpAddress, "--admin-address="+admin)
	eventually(t, "the address", func() (string, bool) {
		return out.String(), strings.Contains(out.String(), "https://"+httpAddress+"/\n")
	})
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+httpAddress+"/v1/counts", nil)
	require.NoError(t, err)
	response, err := example.Client().Do(request)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Equal(t, http.StatusOK, response.StatusCode)
	example.Client().CloseIdleConnections()
	require.Equal(t, 0, stop().code)

	got := invoke(t, "demo", "--http-tls-cert-file="+certFile)
	require.Equal(t, 2, got.code)
	require.Equal(t, []string{"deliverystat: --http-tls-key-file: required by --http-tls-cert-file"}, got.lines())
}

// An authority of one's own need not be known: the certificate that it gave the
// replica is enough.
func TestVerifyTrustsTheCertificateOfTheReplica(t *testing.T) {
	kafka := "--kafka-brokers=" + startBroker(t)
	require.Equal(t, 0, invoke(t, "topics", "create", kafka, "--replication-factor=1").code)
	authority, err := broker.NewAuthority()
	require.NoError(t, err)
	certificate, key, err := authority.Issue("replica")
	require.NoError(t, err)
	pair, err := tls.X509KeyPair(certificate, key)
	require.NoError(t, err)
	replica := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTeapot) }))
	replica.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	replica.StartTLS()
	defer replica.Close()
	file := filepath.Join(t.TempDir(), "tls.crt")
	write(t, file, string(certificate))

	got := invoke(t, "verify", kafka, "--url="+replica.URL)
	require.Equal(t, 2, got.code)
	require.Contains(t, got.stderr, "certificate signed by unknown authority")

	got = invoke(t, "verify", kafka, "--url="+replica.URL, "--api-ca-file="+file)
	require.Equal(t, 1, got.code)
	require.Contains(t, got.stderr, "418")

	got = invoke(t, "verify", kafka, "--url="+replica.URL, "--api-ca-file="+file+".none")
	require.Equal(t, 2, got.code)
	require.Equal(t, []string{"deliverystat: --api-ca-file: open " + file + ".none: no such file or directory"}, got.lines())
}
