package access

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"
)

const (
	fetchTimeout     = 10 * time.Second
	maxDocumentBytes = 1 << 20
	maxRedirects     = 5
)

// CheckIssuerURL returns an error unless keys from the URL can be trusted: whoever can replace them can
// sign in as anybody.
func CheckIssuerURL(raw string) error {
	u, err := url.Parse(raw)
	if err == nil && u.User != nil {
		return errors.New("want a URL without a user name or password")
	}
	if err == nil && u.Hostname() != "" {
		address, _ := netip.ParseAddr(u.Hostname())
		if u.Scheme == "https" || u.Scheme == "http" && (address.IsLoopback() || u.Hostname() == "localhost") {
			return nil
		}
	}
	return fmt.Errorf("want an https URL (http only on loopback), got %.200q", raw)
}

func (c *VerifierConfig) fetchKeys(ctx context.Context) (*keySet, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	location := c.KeysURL
	if location == "" {
		var err error
		if location, err = c.discover(ctx); err != nil {
			return nil, fmt.Errorf("OpenID Connect discovery, which --api-jwt-keys-url replaces: %w", err)
		}
	}
	document, err := c.get(ctx, location)
	if err != nil {
		return nil, err
	}
	keys, err := parseKeys(document)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", location, err)
	}
	return keys, nil
}

// discover returns the URL of the issuer's key set.
func (c *VerifierConfig) discover(ctx context.Context) (string, error) {
	location := strings.TrimSuffix(c.Issuer, "/") + "/.well-known/openid-configuration"
	document, err := c.get(ctx, location)
	if err != nil {
		return "", err
	}
	var metadata struct {
		Issuer  string `json:"issuer"`
		KeysURL string `json:"jwks_uri"`
	}
	if json.Unmarshal(document, &metadata) != nil || metadata.KeysURL == "" {
		return "", fmt.Errorf("%s: the response has no jwks_uri", location)
	}
	if metadata.Issuer != c.Issuer {
		return "", fmt.Errorf("%s names the issuer %.200q, which --api-jwt-issuer must match exactly", location, metadata.Issuer)
	}
	return metadata.KeysURL, nil
}

func (c *VerifierConfig) get(ctx context.Context, location string) ([]byte, error) {
	if err := CheckIssuerURL(location); err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, location, nil)
	if err != nil {
		return nil, err
	}
	response, err := c.client().Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: HTTP status %d", location, response.StatusCode)
	}
	return io.ReadAll(io.LimitReader(response.Body, maxDocumentBytes))
}

// client returns a new client, so that each fetch uses the current CA certificates.
func (c *VerifierConfig) client() *http.Client {
	client := &http.Client{Transport: c.Transport, CheckRedirect: func(next *http.Request, via []*http.Request) error {
		if len(via) > maxRedirects {
			return errors.New("too many redirects")
		}
		return CheckIssuerURL(next.URL.String())
	}}
	if c.Transport == nil {
		transport := &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}
		if c.TLS != nil {
			transport.TLSClientConfig = c.TLS()
		}
		client.Transport = transport
	}
	return client
}
