package serve_test

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/e2e/external/broker"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// With a certificate, the API is served over TLS, and the demo says so.
func TestTheAPIIsServedOverTLS(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	example := httptest.NewTLSServer(http.NotFoundHandler()) // has a certificate, and a client that trusts it
	t.Cleanup(example.Close)
	_, text := clitest.Certificate(t, example)
	dir := t.TempDir()
	certFile, keyFile := filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key")
	clitest.WriteFile(t, certFile, text)
	clitest.WriteFile(t, keyFile, text)
	httpAddress, admin := clitest.FreeAddress(t), clitest.FreeAddress(t)

	out, stop := clitest.Background(t, "demo", "--http-tls-cert-file="+certFile, "--http-tls-key-file="+keyFile,
		"--http-address="+httpAddress, "--admin-address="+admin)
	clitest.Eventually(t, "the address", func() (string, bool) {
		return out.String(), strings.Contains(out.String(), "https://"+httpAddress+"/\n")
	})
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+httpAddress+"/v1/counts", nil)
	require.NoError(t, err)
	response, err := example.Client().Do(request)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Equal(t, http.StatusOK, response.StatusCode)
	example.Client().CloseIdleConnections()
	require.Equal(t, 0, stop().Code)

	got := clitest.Invoke(t, "demo", "--http-tls-cert-file="+certFile)
	require.Equal(t, 2, got.Code)
	require.Equal(t, []string{"deliverystat: --http-tls-key-file: required by --http-tls-cert-file"}, got.Lines())
}

// An authority of one's own need not be known: the certificate that it gave the
// replica is enough.
func TestVerifyTrustsTheCertificateOfTheReplica(t *testing.T) {
	kafka := "--kafka-brokers=" + kafkatest.StartBroker(t)
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", kafka, "--replication-factor=1").Code)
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
	clitest.WriteFile(t, file, string(certificate))

	got := clitest.Invoke(t, "verify", kafka, "--url="+replica.URL)
	require.Equal(t, 2, got.Code)
	require.Contains(t, got.Stderr, "certificate signed by unknown authority")

	got = clitest.Invoke(t, "verify", kafka, "--url="+replica.URL, "--api-ca-file="+file)
	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stderr, "418")

	got = clitest.Invoke(t, "verify", kafka, "--url="+replica.URL, "--api-ca-file="+file+".none")
	require.Equal(t, 2, got.Code)
	require.Equal(t, []string{"deliverystat: --api-ca-file: open " + file + ".none: no such file or directory"}, got.Lines())
}
