// Package tlsconfig builds TLS configurations from PEM files and from Java's stores (PKCS#12, JKS).
// The content of a file decides its format.
package tlsconfig

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"deliverystat/internal/reload"
)

// File is a file and the flag or variable that names it in errors. The zero value means none.
type File struct {
	Setting, Path string
	// Content is used if Path is empty.
	Content reload.Source
}

func (f File) source() reload.Source {
	if f.Path != "" {
		return reload.File(f.Path)
	}
	return f.Content
}

// IsSet reports whether there is a file.
func (f File) IsSet() bool { return f.source().IsSet() }

// Client describes the TLS settings of a client. The content of a password is the password alone.
type Client struct {
	// CA replaces the system's CA certificates, or extends them if KeepSystemCAs is set. It may
	// be a directory of PEM files.
	CA, CAPassword File
	KeepSystemCAs  bool
	// SkipHostnameVerification accepts a trusted certificate whatever host it was issued for.
	SkipHostnameVerification bool
	// Version is the only TLS version to use; 0 allows 1.2 and later.
	Version uint16
	// Cert and Key are the client certificate and its key. It is used only if both are set.
	Cert, Key File
	// Keystore holds both instead.
	Keystore, KeystorePassword File
	// KeyPassword decrypts the key; default KeystorePassword.
	KeyPassword File
	// Logger reports files that cannot be reloaded. It may be nil.
	Logger *slog.Logger
}

// Load reads the files and returns a function that creates configurations. The CA certificates
// are reloaded for each configuration, the client certificate for each handshake. An error has
// one line for each unusable file, which starts with its setting.
func (c Client) Load() (func() *tls.Config, error) {
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	roots, noRoots := c.roots()
	identities, noIdentities := c.identities()
	if err := errors.Join(noRoots, noIdentities); err != nil {
		return nil, err
	}
	return func() *tls.Config {
		config := &tls.Config{MinVersion: max(tls.VersionTLS12, c.Version), MaxVersion: c.Version}
		if roots != nil {
			config.RootCAs = roots.Get()
		}
		if c.SkipHostnameVerification {
			// The standard library verifies the chain and the host together or not at all.
			config.InsecureSkipVerify, config.VerifyConnection = true, func(state tls.ConnectionState) error {
				_, err := verifyChain(config.RootCAs, state)
				return err
			}
		}
		if identities != nil {
			config.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
				return choose(identities.Get(), request), nil
			}
		}
		return config
	}, nil
}

// Config is [Client.Load] for callers that need one configuration.
func (c Client) Config() (*tls.Config, error) {
	create, err := c.Load()
	if err != nil {
		return nil, err
	}
	return create(), nil
}

// roots returns nil if the system's CA certificates apply.
func (c Client) roots() (*reload.Value[*x509.CertPool], error) {
	source := c.CA.source()
	if !source.IsSet() {
		return nil, nil //nolint:nilnil // none is not an error
	}
	if info, err := os.Stat(c.CA.Path); err == nil && info.IsDir() {
		source.Read = func() ([]byte, error) { return readAll(c.CA.Path) }
	}
	roots, err := reload.From(reload.EachUse, c.Logger, func(contents [][]byte) (pool *x509.CertPool, err error) {
		certificates, err := decodeTrusted(contents[0], string(contents[1]))
		if err != nil {
			return nil, explain(err, source.Name, c.CAPassword, c.CAPassword)
		}
		if pool = x509.NewCertPool(); c.KeepSystemCAs {
			if pool, err = x509.SystemCertPool(); err != nil {
				return nil, err
			}
		}
		for _, certificate := range certificates {
			pool.AddCert(certificate)
		}
		return pool, nil
	}, source, c.CAPassword.source())
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.CA.Setting, err)
	}
	return roots, nil
}

// readAll joins the files of a directory, following links.
func readAll(dir string) (all []byte, err error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
			continue
		}
		content, err := reload.File(path).Read()
		if err != nil {
			return nil, err
		}
		all = append(append(all, content...), '\n')
	}
	return all, err
}

// identities returns nil if there is no client certificate. Files and passwords are one value,
// because they are rotated together.
func (c Client) identities() (*reload.Value[[]tls.Certificate], error) {
	file, key := c.Keystore, File{}
	if !file.IsSet() {
		if file, key = c.Cert, c.Key; !file.IsSet() || !key.IsSet() {
			return nil, nil //nolint:nilnil // none is not an error
		}
	}
	name := file.source().Name
	if key.IsSet() && key.source().Name != name {
		name += " and " + key.source().Name
	}
	identities, err := reload.From(reload.EachUse, c.Logger, func(contents [][]byte) ([]tls.Certificate, error) {
		storePassword, keyPassword := string(contents[2]), string(contents[3])
		found, err := decodeIdentities(contents[0], contents[1], storePassword, cmp.Or(keyPassword, storePassword))
		return found, explain(err, name, c.KeystorePassword, c.KeyPassword)
	}, file.source(), key.source(), c.KeystorePassword.source(), c.KeyPassword.source())
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file.Setting, err)
	}
	return identities, nil
}

// explain adds the file name to a decoding error and, if a password is wrong, the password's setting.
func explain(err error, name string, storePassword, keyPassword File) error {
	password := storePassword
	switch {
	case err == nil:
		return nil
	case errors.Is(err, errKeyPassword):
		password = keyPassword
	case !errors.Is(err, errStorePassword):
		return fmt.Errorf("%w in %s", err, name)
	}
	if password.Setting == "" {
		return fmt.Errorf("%s: %w: convert it to PEM", name, err)
	}
	return fmt.Errorf("%s: %w: check %s", name, err, password.Setting)
}

// choose returns the first identity that the server accepts. If there is none, the server's alert
// says more than sending no certificate would.
func choose(identities []tls.Certificate, request *tls.CertificateRequestInfo) *tls.Certificate {
	for i := range identities {
		if request != nil && request.SupportsCertificate(&identities[i]) == nil {
			return &identities[i]
		}
	}
	return &identities[0]
}

// verifyChain verifies a server's certificate as the standard library does, except for the host.
func verifyChain(roots *x509.CertPool, state tls.ConnectionState) ([][]*x509.Certificate, error) {
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, certificate := range state.PeerCertificates[1:] { // never empty on a client
		options.Intermediates.AddCert(certificate)
	}
	return state.PeerCertificates[0].Verify(options)
}

// KeyPair loads a certificate and its key, and reloads them when they change. While they do not
// match, as between the writes of the two files, the previous pair stays in use.
func KeyPair(interval time.Duration, logger *slog.Logger, certPath, keyPath string) (*reload.Value[*tls.Certificate], error) {
	return reload.New(interval, logger, func(contents [][]byte) (*tls.Certificate, error) {
		pair, err := tls.X509KeyPair(contents[0], contents[1])
		return &pair, err
	}, certPath, keyPath)
}
