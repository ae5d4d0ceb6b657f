package config

import (
	"crypto/tls"
	"log/slog"
	"net/http"
	"strings"
	"sync"

	"deliverystat/internal/oauth"
)

// tokenCaches lets Kafka and the schema registry share their tokens if they are the same OAuth client.
type tokenCaches struct{ byClient sync.Map }

// tokenEndpoint describes the client credentials grant of Kafka or of the schema registry.
type tokenEndpoint struct {
	// flags begins the names of the flags: it is followed by "url" and "ca-file".
	flags  string
	url    string
	scopes []string
	client func() credentials
	tls    func() *tls.Config
}

func (f *clientFile) tokenCache(e tokenEndpoint, logger *slog.Logger) *oauth.Cache {
	cache := oauth.NewCache(f.name(e.flags+"url"), oauth.ClientCredentials{
		URL: e.url, Scopes: e.scopes, CASetting: "--" + e.flags + "ca-file",
		Client: func() (id, secret string) {
			c := e.client()
			return c.user, c.password.Reveal()
		},
		Transport: func() *http.Transport {
			return &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: e.tls(), ForceAttemptHTTP2: true}
		},
	}.Fetch(), logger)
	if f == nil {
		return cache
	}
	shared, _ := f.tokens.byClient.LoadOrStore([...]string{e.url, e.client().user, strings.Join(e.scopes, " ")}, cache)
	return shared.(*oauth.Cache) //nolint:errcheck // nothing else is stored
}
