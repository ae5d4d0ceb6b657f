// Package signintest is an issuer of JWTs for tests.
package signintest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"time"

	"github.com/go-jose/go-jose/v4"
)

// Audience is the audience of the tokens of an [Issuer].
const Audience = "deliverystat"

// Issuer signs tokens with ES256, and serves its discovery document and its key set.
type Issuer struct {
	URL     string
	Down    atomic.Bool  // respond with 503
	Fetches atomic.Int64 // requests for the key set

	key atomic.Pointer[jose.JSONWebKey]
}

// New returns an issuer with one key.
func New(url string) *Issuer {
	i := &Issuer{URL: url}
	i.Rotate()
	return i
}

// Rotate replaces the key.
func (i *Issuer) Rotate() {
	i.key.Store(&jose.JSONWebKey{Key: must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), KeyID: rand.Text(), Algorithm: string(jose.ES256), Use: "sig"})
}

// PublicKey returns the current key.
func (i *Issuer) PublicKey() jose.JSONWebKey { return i.key.Load().Public() }

// Claims returns valid claims that expire at expiry, changed by more, in which nil removes a claim.
func (i *Issuer) Claims(expiry time.Time, more map[string]any) []byte {
	claims := map[string]any{"iss": i.URL, "aud": Audience, "exp": expiry.Unix(), "sub": "subject"}
	maps.Copy(claims, more)
	maps.DeleteFunc(claims, func(_ string, value any) bool { return value == nil })
	return must(json.Marshal(claims))
}

// Token returns [Issuer.Claims], signed with the current key.
func (i *Issuer) Token(expiry time.Time, more map[string]any) string {
	return Sign(jose.ES256, i.key.Load(), i.Claims(expiry, more))
}

// Sign returns a JWT with any algorithm and key.
func Sign(algorithm jose.SignatureAlgorithm, key any, claims []byte) string {
	signer := must(jose.NewSigner(jose.SigningKey{Algorithm: algorithm, Key: key}, nil))
	return must(must(signer.Sign(claims)).CompactSerialize())
}

// ServeHTTP implements http.Handler.
func (i *Issuer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	switch {
	case i.Down.Load():
		w.WriteHeader(http.StatusServiceUnavailable)
	case r.URL.Path == "/.well-known/openid-configuration":
		_, _ = w.Write(must(json.Marshal(map[string]any{
			"issuer": i.URL, "jwks_uri": i.URL + "/keys", "authorization_endpoint": i.URL + "/authorize", "token_endpoint": i.URL + "/token",
			"id_token_signing_alg_values_supported": []jose.SignatureAlgorithm{jose.ES256},
		})))
	case r.URL.Path == "/keys":
		i.Fetches.Add(1)
		_, _ = w.Write(must(json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{i.PublicKey()}})))
	default:
		w.WriteHeader(http.StatusNotFound)
	}
}

// RoundTrip serves a request without a network, as a test with a fake clock needs.
func (i *Issuer) RoundTrip(r *http.Request) (*http.Response, error) {
	recorder := httptest.NewRecorder()
	i.ServeHTTP(recorder, r)
	return recorder.Result(), nil
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
