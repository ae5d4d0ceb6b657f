package clitest

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// WriteFile writes a file, or fails the test.
func WriteFile(t *testing.T, path, content string) {
	t.Helper()
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
}

// ProfileWithEvent returns the path of a profile that has the built-in statuses and these members in its section event.
func ProfileWithEvent(t *testing.T, event string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "table.yaml")
	require.NoError(t, os.WriteFile(file, []byte("name: table\nextends: built-in\nevent: {"+event+"}\n"), 0o600))
	return file
}

// Certificate returns a server's certificate for loopback, and its PEM with its key.
func Certificate(t *testing.T, of *httptest.Server) (tls.Certificate, string) {
	t.Helper()
	pair := of.TLS.Certificates[0]
	secret, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	require.NoError(t, err)
	return pair, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[0]})) +
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}))
}
