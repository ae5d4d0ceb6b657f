//go:build kubernetes

package kubernetes_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// client asks the pods behind the Service in turn, as a proxy on a node does: it
// learns from the EndpointSlices which are ready, ten times a second.
type client struct {
	api      *http.Client
	listener net.Listener

	mu     sync.Mutex
	ready  []string // addresses
	served int
	errors map[string]int
	strict bool // errors count
	turn   int
}

func newClient(t *testing.T, dir string) *client {
	t.Helper()
	ca, err := os.ReadFile(filepath.Join(dir, "certs", "apiserver.crt"))
	require.NoError(t, err)
	pool := x509.NewCertPool()
	require.True(t, pool.AppendCertsFromPEM(ca))
	listener, err := net.Listen("tcp", nodeIP+":0")
	require.NoError(t, err)
	c := &client{
		api:      &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}}},
		listener: listener, errors: map[string]int{}, strict: true,
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { every(ctx, 100*time.Millisecond, func() { c.learn(ctx) }) })
	running.Go(func() { every(ctx, 10*time.Millisecond, func() { c.ask(ctx) }) })
	server := &http.Server{Handler: c.proxy(), ReadHeaderTimeout: time.Second}
	running.Go(func() { _ = server.Serve(listener) })
	t.Cleanup(func() {
		cancel()
		_ = server.Close()
		running.Wait()
	})
	return c
}

func every(ctx context.Context, pause time.Duration, f func()) {
	ticker := time.NewTicker(pause)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			f()
		}
	}
}

// address is one at which the client hands requests on, as the Service's would.
func (c *client) address() string { return c.listener.Addr().String() }

func (c *client) proxy() http.Handler {
	return &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "http", Host: c.next()})
	}}
}

func (c *client) learn(ctx context.Context) {
	const path = "/apis/discovery.k8s.io/v1/namespaces/" + namespace + "/endpointslices?labelSelector=kubernetes.io/service-name%3D" + release
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+nodeIP+":6443"+path, nil)
	if err != nil {
		panic(err)
	}
	req.Header.Set("Authorization", "Bearer admintoken")
	resp, err := c.api.Do(req)
	if err != nil {
		return // asked again soon
	}
	defer func() { _ = resp.Body.Close() }()
	var list struct {
		Items []struct {
			Endpoints []struct {
				Addresses  []string
				Conditions struct{ Ready bool }
			}
			Ports []struct{ Port int }
		}
	}
	if json.NewDecoder(resp.Body).Decode(&list) != nil {
		return
	}
	var ready []string
	for _, slice := range list.Items {
		for _, e := range slice.Endpoints {
			if e.Conditions.Ready {
				ready = append(ready, fmt.Sprintf("%s:%d", e.Addresses[0], slice.Ports[0].Port))
			}
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ready = ready
}

func (c *client) next() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.ready) == 0 {
		return ""
	}
	c.turn++
	return c.ready[c.turn%len(c.ready)]
}

func (c *client) ask(ctx context.Context) {
	address := c.next()
	if address == "" {
		c.nobody()
		return
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/v1/counts", nil)
	if err != nil {
		panic(err)
	}
	resp, err := http.DefaultClient.Do(req)
	status := 0
	if err == nil {
		status = resp.StatusCode
		_, err = io.Copy(io.Discard, resp.Body)
		_ = resp.Body.Close()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case errors.Is(context.Cause(ctx), context.Canceled) || !c.strict:
	case err != nil:
		c.errors[err.Error()]++
	case status != http.StatusOK:
		c.errors[fmt.Sprintf("%s: %d", address, status)]++
	default:
		c.served++
	}
}

// Having no ready pod is a failure, except before the first one was ready.
func (c *client) nobody() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.turn > 0 && c.strict {
		c.errors["no pod is ready"]++
	}
}

// tolerateErrors allows requests to fail from now on, because a pod is about to be killed.
func (c *client) tolerateErrors(may bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.strict = !may
}

// drain returns the number of responses and the errors since the last call.
func (c *client) drain() (served int, errors map[string]int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	served, errors = c.served, c.errors
	c.served, c.errors = 0, map[string]int{}
	return served, errors
}
