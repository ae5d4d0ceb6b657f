package api

import (
	"crypto/tls"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"deliverystat/internal/reload"
	"deliverystat/internal/tlsconfig"
)

// NewServer returns the server of the public address. Its limits suit small requests, and responses
// that wait for up to MaxWait. The stream sets its own write deadlines.
func NewServer(address string, handler http.Handler, logger *slog.Logger) *http.Server {
	return &http.Server{
		Addr:              address,
		Handler:           handler,
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       10 * time.Second,
		WriteTimeout:      MaxWait + 15*time.Second,
		IdleTimeout:       920 * time.Second, // the proxy must close first, and Cloudflare waits 900 seconds
		MaxHeaderBytes:    128 << 10,         // a sign-in proxy sends a person's groups in the JWT, in its cookie and in a header
		ErrorLog:          slog.NewLogLogger(logger.Handler(), slog.LevelWarn),
	}
}

// NewAdminServer returns the server of the admin address: as NewServer, with
// time for a profile of some minutes.
func NewAdminServer(address string, handler http.Handler, logger *slog.Logger) *http.Server {
	server := NewServer(address, handler, logger)
	server.WriteTimeout = 5 * time.Minute
	return server
}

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
