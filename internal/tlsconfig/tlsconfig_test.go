package tlsconfig

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/internal/reload"
)

func fixture(name string) File { return File{Setting: "--file", Path: filepath.Join("testdata", name)} }

func read(t testing.TB, name string) string {
	t.Helper()
	content, err := os.ReadFile(fixture(name).Path)
	require.NoError(t, err)
	return string(content)
}

func inline(setting, content string) File {
	return File{Setting: setting, Content: reload.Source{Name: "memory", Read: func() ([]byte, error) { return []byte(content), nil }}}
}

var (
	storeSecret = inline("--store-password", "store-secret")
	keySecret   = inline("--key-password", "key-secret")
)

func chainOf(t *testing.T, config *tls.Config) (names []string) {
	t.Helper()
	certificate, err := config.GetClientCertificate(nil)
	require.NoError(t, err)
	for _, der := range certificate.Certificate {
		parsed, err := x509.ParseCertificate(der)
		require.NoError(t, err)
		names = append(names, parsed.Subject.CommonName)
	}
	return names
}

func TestEachFormatGivesTheSameIdentity(t *testing.T) {
	want, err := tls.LoadX509KeyPair("testdata/chain.pem", "testdata/client.key")
	require.NoError(t, err)
	chain := fixture("chain.pem")
	for name, c := range map[string]Client{
		"PEM":                    {Cert: chain, Key: fixture("client.key")},
		"PEM saved on Windows":   {Keystore: inline("", "\ufeff"+strings.ReplaceAll(read(t, "client.key")+read(t, "chain.pem"), "\n", "\r\n"))},
		"PEM with a foreign CA":  {Keystore: inline("", read(t, "other.pem")+read(t, "chain.pem")+read(t, "client.key"))},
		"PBES2":                  {Cert: chain, Key: fixture("pbes2.key"), KeyPassword: keySecret},
		"PBE-SHA1-3DES":          {Cert: chain, Key: fixture("3des.key"), KeyPassword: keySecret},
		"traditional encryption": {Cert: chain, Key: fixture("traditional.key"), KeyPassword: keySecret},
		"PKCS#12 of OpenSSL":     {Keystore: fixture("openssl.p12"), KeystorePassword: storeSecret},
		"PKCS#12 of keytool":     {Keystore: fixture("client.p12"), KeystorePassword: storeSecret},
		"PKCS#12 of Java 8":      {Keystore: fixture("legacy.p12"), KeystorePassword: storeSecret},
		"JKS":                    {Keystore: fixture("client.jks"), KeystorePassword: storeSecret, KeyPassword: keySecret},
	} {
		t.Run(name, func(t *testing.T) {
			config, err := c.Config()
			require.NoError(t, err)
			require.Equal(t, []string{"client", "intermediate"}, chainOf(t, config))
			got, err := config.GetClientCertificate(nil)
			require.NoError(t, err)
			require.Equal(t, want.PrivateKey, got.PrivateKey)
		})
	}
}

func TestEachFormatGivesTheSameTrust(t *testing.T) {
	want := x509.NewCertPool()
	want.AppendCertsFromPEM([]byte(read(t, "root.pem")))
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "root.crt"), []byte(read(t, "root.pem")), 0o600))
	for name, c := range map[string]Client{
		"PEM":                    {CA: fixture("root.pem")},
		"DER":                    {CA: fixture("root.der")},
		"directory":              {CA: File{Path: dir}},
		"PKCS#12":                {CA: fixture("trust.p12"), CAPassword: storeSecret},
		"JKS":                    {CA: fixture("trust.jks"), CAPassword: storeSecret},
		"JKS without a password": {CA: fixture("trust.jks")},
	} {
		config, err := c.Config()
		require.NoError(t, err, name)
		require.True(t, want.Equal(config.RootCAs), name)
	}
}

func TestAKeystoreCanBeItsOwnTruststore(t *testing.T) {
	other := certificatesOf(pemBlocks([]byte(read(t, "other.pem"))))[0]
	for _, name := range []string{"client.jks", "client.p12"} {
		config, err := Client{CA: fixture(name), CAPassword: storeSecret}.Config()
		require.NoError(t, err)
		_, err = other.Verify(x509.VerifyOptions{Roots: config.RootCAs})
		require.NoError(t, err, name)
	}
}

func TestAnUnusableFileNamesTheCauseAndTheFix(t *testing.T) {
	wrongStore, wrongKey, noKey := inline("--store-password", "hunter2"), inline("--key-password", "hunter2"), File{Setting: "--key-password"}
	chain := fixture("chain.pem")
	const store, key = "the store's password is missing or wrong, or the file is damaged: check --store-password", "the key's password is missing or wrong: check --key-password"
	for _, test := range []struct {
		client Client
		want   string
	}{
		{Client{CA: fixture("trust.p12"), CAPassword: File{Setting: "--store-password"}}, store},
		{Client{CA: fixture("trust.jks"), CAPassword: wrongStore}, store},
		{Client{CA: fixture("trust.jceks")}, "keytool -importkeystore"},
		{Client{CA: fixture("client.key")}, "no PEM certificate in testdata/client.key"},
		{Client{Keystore: fixture("client.p12"), KeystorePassword: wrongStore}, store},
		{Client{Keystore: fixture("client.jks"), KeystorePassword: storeSecret, KeyPassword: noKey}, key},
		{Client{Keystore: fixture("trust.jks"), KeystorePassword: storeSecret}, "no private key in testdata/trust.jks"},
		{Client{Keystore: fixture("trust.p12"), KeystorePassword: storeSecret}, "want one private key"},
		{Client{Cert: chain, Key: fixture("pbes2.key"), KeyPassword: noKey}, key},
		{Client{Cert: chain, Key: fixture("3des.key"), KeyPassword: wrongKey}, key},
		{Client{Cert: chain, Key: fixture("traditional.key"), KeyPassword: wrongKey}, key},
		{Client{Cert: fixture("root.pem"), Key: fixture("client.key")}, "the private key does not match any certificate"},
	} {
		_, err := test.client.Load()
		require.ErrorContains(t, err, "--file: ")
		require.ErrorContains(t, err, test.want)
		require.NotContains(t, err.Error(), "hunter2")
	}
}

// Operators such as Strimzi replace a keystore and its password, not always in the same instant.
func TestAKeystoreRotatesWithItsPassword(t *testing.T) {
	dir := t.TempDir()
	write := func(name, content string) File {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
		return File{Path: filepath.Join(dir, name)}
	}
	leaf, _, _ := strings.Cut(read(t, "chain.pem"), "-----\n-----")
	config, err := Client{Keystore: write("store", read(t, "pbes2.key")+leaf+"-----\n"), KeystorePassword: write("password", "key-secret")}.Config()
	require.NoError(t, err)

	write("store", read(t, "client.p12"))
	require.Equal(t, []string{"client"}, chainOf(t, config))
	write("password", "store-secret")
	require.Equal(t, []string{"client", "intermediate"}, chainOf(t, config))
}

func TestSkipHostnameVerificationStillVerifiesTheChain(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	t.Cleanup(server.Close)
	handshake := func(c Client) error {
		config, err := c.Config()
		require.NoError(t, err)
		config.ServerName = "another-host.test"
		connection, err := tls.Dial("tcp", server.Listener.Addr().String(), config)
		if err != nil {
			return err
		}
		return connection.Close()
	}
	trusted := inline("", string(server.Certificate().Raw))

	require.ErrorAs(t, handshake(Client{CA: trusted}), &x509.HostnameError{})
	require.NoError(t, handshake(Client{CA: trusted, SkipHostnameVerification: true}))
	require.ErrorAs(t, handshake(Client{CA: fixture("root.pem"), SkipHostnameVerification: true}), &x509.UnknownAuthorityError{})
}

func FuzzDecode(f *testing.F) {
	for _, name := range []string{"client.jks", "client.p12", "trust.p12", "root.der"} {
		f.Add([]byte(read(f, name)), "store-secret")
	}
	for _, name := range []string{"3des.key", "pbes2.key", "traditional.key"} {
		f.Add([]byte(read(f, name)+read(f, "chain.pem")), "key-secret")
	}
	f.Fuzz(func(t *testing.T, content []byte, password string) {
		if password == "" {
			t.Skip("without a digest to check, the JKS library allocates whatever a length says")
		}
		if certificates, err := decodeTrusted(content, password); err == nil {
			require.NotEmpty(t, certificates)
		}
		if identities, err := decodeIdentities(content, nil, password, password); err == nil {
			require.NotEmpty(t, identities[0].Certificate)
		}
	})
}
