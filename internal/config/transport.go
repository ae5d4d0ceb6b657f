package config

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
)

// transport returns nil if TLS is not to be used.
func (k *Kafka) transport() (*tls.Config, error) {
	if !k.KafkaTLSEnable && k.KafkaTLSCAFile == "" && k.KafkaTLSCertFile == "" {
		return nil, nil //nolint:nilnil // no TLS is not an error
	}
	transport := &tls.Config{MinVersion: tls.VersionTLS12}
	var errs []error
	if k.KafkaTLSCAFile != "" {
		transport.RootCAs = x509.NewCertPool()
		if err := AddAuthorities(transport.RootCAs, k.KafkaTLSCAFile); err != nil {
			errs = append(errs, fmt.Errorf("--kafka-tls-ca-file: %w", err))
		}
	}
	if k.KafkaTLSCertFile != "" && k.KafkaTLSKeyFile != "" {
		// Read at each handshake, so that a renewed certificate is picked up.
		read := func() (*tls.Certificate, error) {
			pair, err := tls.LoadX509KeyPair(k.KafkaTLSCertFile, k.KafkaTLSKeyFile)
			return &pair, err
		}
		if _, err := read(); err != nil {
			errs = append(errs, fmt.Errorf("--kafka-tls-cert-file: %w", err))
		}
		transport.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return read() }
	}
	return transport, errors.Join(errs...)
}

// AddAuthorities adds the certificates of a PEM file to those that are trusted.
func AddAuthorities(trusted *x509.CertPool, path string) error {
	pem, err := os.ReadFile(path) //nolint:gosec // G304: the operator names the file
	if err == nil && !trusted.AppendCertsFromPEM(pem) {
		err = fmt.Errorf("no PEM certificate in %s", path)
	}
	return err
}

// HTTPClient returns a client that also trusts the certificates of a PEM file, which
// flag names; "" for none.
func HTTPClient(flag, path string) (*http.Client, error) {
	if path == "" {
		return &http.Client{}, nil
	}
	trusted, err := x509.SystemCertPool()
	if err == nil {
		err = AddAuthorities(trusted, path)
	}
	if err != nil {
		return nil, fmt.Errorf("--%s: %w", flag, err)
	}
	return &http.Client{Transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: trusted},
	}}, nil
}
