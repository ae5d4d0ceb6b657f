package tlsconfig

import (
	"crypto/tls"
	"net/http"
	"sync"
	"time"
)

// Transport sends each HTTP request with the current CA certificates. An http.Transport keeps those that it began with.
type Transport struct {
	create func() *tls.Config

	mu      sync.Mutex
	current *http.Transport
}

// NewTransport returns a transport for the configurations of [Client.Load].
func NewTransport(create func() *tls.Config) *Transport { return &Transport{create: create} }

// RoundTrip implements http.RoundTripper.
func (t *Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	return t.transport().RoundTrip(r)
}

func (t *Transport) transport() *http.Transport {
	t.mu.Lock()
	defer t.mu.Unlock()
	config := t.create()
	if t.current != nil {
		if t.current.TLSClientConfig.RootCAs == config.RootCAs { // the pool is the same until its file changes
			return t.current
		}
		t.current.CloseIdleConnections()
	}
	t.current = &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, ForceAttemptHTTP2: true, IdleConnTimeout: time.Minute}
	return t.current
}
