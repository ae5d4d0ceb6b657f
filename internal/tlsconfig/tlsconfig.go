// Package tlsconfig builds TLS configurations from PEM files.
package tlsconfig

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"deliverystat/internal/reload"
)

// File is a PEM file and the flag or variable that names it in errors. An empty Path means none.
type File struct{ Setting, Path string }

// Client describes the TLS settings of a client.
type Client struct {
	// CA replaces the system's CA certificates, or extends them if KeepSystemCAs is set.
	CA            File
	KeepSystemCAs bool
	// Cert and KeyPath are the client certificate and its key. It is used only if both are set.
	Cert    File
	KeyPath string
	// Logger reports files that cannot be reloaded. It may be nil.
	Logger *slog.Logger
}

// Load reads the files and returns a function that creates configurations. The CA certificates
// are reloaded for each configuration, the client certificate for each handshake. An error has
// one line for each unusable file, which starts with its setting.
func (c Client) Load() (func() *tls.Config, error) {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	var (
		roots *reload.Value[*x509.CertPool]
		pair  *reload.Value[*tls.Certificate]
		err   error
		errs  []error
	)
	if c.CA.Path != "" {
		if roots, err = reload.New(reload.EachUse, c.Logger, c.parseCAs, c.CA.Path); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", c.CA.Setting, err))
		}
	}
	if c.Cert.Path != "" && c.KeyPath != "" {
		if pair, err = KeyPair(reload.EachUse, c.Logger, c.Cert.Path, c.KeyPath); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", c.Cert.Setting, err))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return func() *tls.Config {
		config := &tls.Config{MinVersion: tls.VersionTLS12}
		if roots != nil {
			config.RootCAs = roots.Get()
		}
		if pair != nil {
			config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return pair.Get(), nil }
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

func (c Client) parseCAs(contents [][]byte) (pool *x509.CertPool, err error) {
	pool = x509.NewCertPool()
	if c.KeepSystemCAs {
		if pool, err = x509.SystemCertPool(); err != nil {
			return nil, err
		}
	}
	if !pool.AppendCertsFromPEM(contents[0]) {
		return nil, fmt.Errorf("no PEM certificate in %s", c.CA.Path)
	}
	return pool, nil
}

// KeyPair loads a certificate and its key, and reloads them when they change. While they do not
// match, as between the writes of the two files, the previous pair stays in use.
func KeyPair(interval time.Duration, logger *slog.Logger, certPath, keyPath string) (*reload.Value[*tls.Certificate], error) {
	return reload.New(interval, logger, func(contents [][]byte) (*tls.Certificate, error) {
		pair, err := tls.X509KeyPair(contents[0], contents[1])
		return &pair, err
	}, certPath, keyPath)
}
