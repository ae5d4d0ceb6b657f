package config

import (
	"crypto/tls"
	"log/slog"
	"net/http"
	"strings"

	"deliverystat/internal/base/oauth"
)

// tokenEndpoint describes the client credentials grant of Kafka or of the schema registry.
type tokenEndpoint struct {
	// flags begins the names of the flags: it is followed by "url" and "ca-file".
	flags    string
	url, ca  string
	scopes   []string
	audience string
	client   func() credentials
	tls      func() *tls.Config
}

func (f *clientFile) tokenCache(e tokenEndpoint, logger *slog.Logger) *oauth.Cache {
	cache := oauth.NewCache(f.name(e.flags+"url"), oauth.ClientCredentials{
		URL: e.url, Scopes: e.scopes, Audience: e.audience, CASetting: "--" + e.flags + "ca-file",
		Client: func() (id, secret string) {
			c := e.client()
			return c.user, c.password.Reveal()
		},
		Transport: func() *http.Transport {
			return &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: e.tls(), ForceAttemptHTTP2: true}
		},
	}.Fetch(), logger)
	return f.share(cache, append([]string{e.url, e.ca, f.value(e.flags + "any-host"), e.client().user, e.audience}, e.scopes...)...)
}

// share returns the first cache that was made for a client.
func (f *clientFile) share(cache *oauth.Cache, client ...string) *oauth.Cache {
	if f == nil {
		return cache
	}
	first, _ := f.tokens.LoadOrStore(strings.Join(client, "\n"), cache)
	return first.(*oauth.Cache)
}
