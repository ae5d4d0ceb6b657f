package broker

import (
	"cmp"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/big"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"time"
)

// Issuer is a small OAuth 2.0 server on loopback. It issues tokens for client credentials, and publishes its
// signing key.
type Issuer struct {
	server   *httptest.Server
	key      *rsa.PrivateKey
	secret   string
	lifetime time.Duration
	issued   atomic.Int64
}

// NewIssuer starts an issuer whose clients all have one secret, and whose tokens expire after lifetime.
func NewIssuer(secret string, lifetime time.Duration) (*Issuer, error) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return nil, fmt.Errorf("making the issuer's key: %w", err)
	}
	i := &Issuer{key: key, secret: secret, lifetime: lifetime}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /token", i.token)
	mux.HandleFunc("GET /keys", i.keys)
	i.server = httptest.NewServer(mux)
	return i, nil
}

// Close stops the issuer.
func (i *Issuer) Close() { i.server.Close() }

// TokenURL is where clients ask for tokens.
func (i *Issuer) TokenURL() string { return i.server.URL + "/token" }

// ServeTLS starts a second token endpoint, with a certificate of authority. Its responses leave out
// expires_in. The caller closes it.
func (i *Issuer) ServeTLS(authority *Authority) (*httptest.Server, error) {
	certificate, key, err := authority.Issue("issuer")
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return nil, fmt.Errorf("loading the issuer's certificate: %w", err)
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(i.token))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}
	server.StartTLS()
	return server, nil
}

// Issued is how many tokens clients have asked for.
func (i *Issuer) Issued() int64 { return i.issued.Load() }

// Token signs a token for a client.
func (i *Issuer) Token(client string) string { return i.tokenFor(client, "kafka") }

// MultiAudienceClient is a client whose tokens are for the brokers only if it requests the audience "kafka".
const MultiAudienceClient = "audience"

func (i *Issuer) tokenFor(client, audience string) string {
	now := time.Now()
	part := func(v any) string {
		b, err := json.Marshal(v)
		if err != nil {
			panic(err) // of literals
		}
		return base64.RawURLEncoding.EncodeToString(b)
	}
	signed := part(map[string]string{"alg": "RS256", "typ": "JWT", "kid": "1"}) + "." + part(map[string]any{
		"iss": i.server.URL, "aud": audience, "sub": client, "scope": "kafka",
		"iat": now.Unix(), "exp": now.Add(i.lifetime).Unix(),
	})
	digest := sha256.Sum256([]byte(signed))
	signature, err := rsa.SignPKCS1v15(rand.Reader, i.key, crypto.SHA256, digest[:])
	if err != nil {
		panic(err) // of a key that was just made
	}
	return signed + "." + base64.RawURLEncoding.EncodeToString(signature)
}

func (i *Issuer) token(w http.ResponseWriter, r *http.Request) {
	client, secret, _ := r.BasicAuth()
	if r.FormValue("grant_type") != "client_credentials" || secret != i.secret {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	i.issued.Add(1)
	audience := "kafka"
	if client == MultiAudienceClient {
		audience = cmp.Or(r.FormValue("audience"), "account")
	}
	response := map[string]any{"access_token": i.tokenFor(client, audience), "token_type": "Bearer"}
	if r.TLS == nil {
		response["expires_in"] = i.lifetime.Seconds()
	}
	writeJSON(w, response)
}

// keys serves the key set (RFC 7517).
func (i *Issuer) keys(w http.ResponseWriter, _ *http.Request) {
	number := func(n *big.Int) string { return base64.RawURLEncoding.EncodeToString(n.Bytes()) }
	writeJSON(w, map[string]any{"keys": []any{map[string]string{
		"kty": "RSA", "kid": "1", "use": "sig", "alg": "RS256",
		"n": number(i.key.N), "e": number(big.NewInt(int64(i.key.E))),
	}}})
}

func writeJSON(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v) // the client sees what is missing
}

// settings are the lines of server.properties with which a listener accepts tokens.
func (i *Issuer) settings(listener string) []string {
	prefix := "listener.name." + listener + ".oauthbearer.sasl."
	return []string{
		prefix + "jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;",
		prefix + "server.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
		prefix + "oauthbearer.jwks.endpoint.url=" + i.keysURL(),
		prefix + "oauthbearer.expected.audience=kafka",
		prefix + "oauthbearer.expected.issuer=" + i.server.URL,
	}
}

func (i *Issuer) keysURL() string { return i.server.URL + "/keys" }
