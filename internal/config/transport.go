package config

import (
	"crypto/tls"
	"log/slog"
	"net/http"

	"deliverystat/internal/tlsconfig"
)

// transport returns a function that creates the TLS configuration of a Kafka client, or nil if
// TLS is disabled.
func (k *Kafka) transport(logger *slog.Logger) (func() *tls.Config, error) {
	if !k.KafkaTLSEnable && k.KafkaTLSCAFile == "" && k.KafkaTLSCertFile == "" {
		return nil, nil //nolint:nilnil // no TLS is not an error
	}
	return tlsconfig.Client{
		CA:      tlsconfig.File{Setting: "--kafka-tls-ca-file", Path: k.KafkaTLSCAFile},
		Cert:    tlsconfig.File{Setting: "--kafka-tls-cert-file", Path: k.KafkaTLSCertFile},
		KeyPath: k.KafkaTLSKeyFile, Logger: logger,
	}.Load()
}

// HTTPClient returns a client that also trusts the CA certificates of the PEM file at path, if
// that is not empty. Errors name flag.
func HTTPClient(flag, path string) (*http.Client, error) {
	if path == "" {
		return &http.Client{}, nil
	}
	config, err := tlsconfig.Client{CA: tlsconfig.File{Setting: "--" + flag, Path: path}, KeepSystemCAs: true}.Config()
	if err != nil {
		return nil, err
	}
	return &http.Client{Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config}}, nil
}
