package api

import (
	"crypto/tls"
	"fmt"
	"log/slog"

	"deliverystat/internal/base/reload"
	"deliverystat/internal/base/tlsconfig"
)

// NewTLS returns the configuration of an HTTP/2 and HTTP/1.1 server with the certificate in
// these PEM files, which have to be valid at first. Changed files are reloaded within seconds.
// While they are invalid, as between the writes of the two, the previous certificate is served.
func NewTLS(certFile, keyFile string, logger *slog.Logger) (*tls.Config, error) {
	certificate, err := tlsconfig.KeyPair(reload.Periodic, logger, certFile, keyFile)
	if err != nil {
		return nil, fmt.Errorf("reading TLS certificate: %w", err)
	}
	return &tls.Config{
		MinVersion:     tls.VersionTLS12,
		NextProtos:     []string{"h2", "http/1.1"},
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return certificate.Get(), nil },
	}, nil
}
