package oauth

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

// defaultLifetime is assumed of a token that does not say when it expires.
const defaultLifetime = time.Minute

// ClientCredentials describes the OAuth 2.0 client credentials grant (RFC 6749, section 4.4).
type ClientCredentials struct {
	URL    string
	Scopes []string
	// Audience names the recipient of the token, for issuers that need it; "" sends none.
	Audience string
	// Client returns the current ID and secret.
	Client func() (id, secret string)
	// Transport returns the transport of one request, so that CA certificates can change.
	Transport func() *http.Transport
	// CASetting is named in the error about an unknown CA.
	CASetting string
}

// Fetch returns the function that requests tokens. Calls must not overlap.
func (c ClientCredentials) Fetch() Fetch {
	// The config caches whether the endpoint accepts the secret in the header or in the body.
	config := &clientcredentials.Config{TokenURL: c.URL, Scopes: c.Scopes}
	if c.Audience != "" {
		config.EndpointParams = url.Values{"audience": {c.Audience}}
	}
	return func(ctx context.Context) (Token, error) {
		config.ClientID, config.ClientSecret = c.Client()
		transport := c.Transport()
		defer transport.CloseIdleConnections()
		token, err := config.Token(context.WithValue(ctx, oauth2.HTTPClient, &http.Client{Transport: expiryRounder{transport}}))
		if err != nil {
			return Token{}, c.explain(err, config.ClientSecret)
		}
		expiry := token.Expiry
		if claimed, ok := expiryClaim(token.AccessToken); ok && (expiry.IsZero() || claimed.Before(expiry)) {
			expiry = claimed // brokers use the claim
		}
		return Token{token.AccessToken, cmp.Or(expiry, time.Now().Add(defaultLifetime))}, nil
	}
}

// explain leaves out the body of a rejection, which may repeat the request.
func (c ClientCredentials) explain(err error, secret string) error {
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return fmt.Errorf("%w; set %s to the CA certificate of the token endpoint", err, c.CASetting)
	}
	rejected, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return err
	}
	reason := strings.TrimSpace(rejected.ErrorCode + " " + rejected.ErrorDescription)
	if secret != "" {
		reason = strings.NewReplacer(secret, "[redacted]", url.QueryEscape(secret), "[redacted]").Replace(reason)
	}
	return fmt.Errorf("HTTP %d %q; check the client ID, the client secret, the scopes and the audience", rejected.Response.StatusCode, reason)
}

// expiryClaim returns the exp claim of a JWT. The token is not verified: the claim only decides
// when to ask for the next one.
func expiryClaim(token string) (time.Time, bool) {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return time.Time{}, false
	}
	var claims struct {
		Exp float64 `json:"exp"`
	}
	payload, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(parts[1], "="))
	if err != nil || json.Unmarshal(payload, &claims) != nil || claims.Exp <= 0 || claims.Exp > math.MaxUint32 {
		return time.Time{}, false
	}
	return time.Unix(int64(claims.Exp), 0), true
}

// expiryRounder rounds expires_in down. Google's local auth server sends a fraction, which the
// OAuth library rejects.
type expiryRounder struct{ next http.RoundTripper }

// maxResponseBytes is the library's own limit.
const maxResponseBytes = 1 << 20

// RoundTrip implements http.RoundTripper.
func (w expiryRounder) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := w.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes))
	if err := errors.Join(err, response.Body.Close()); err != nil {
		return nil, err
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal(body, &fields) == nil {
		if seconds, err := strconv.ParseFloat(strings.Trim(string(fields["expires_in"]), `"`), 64); err == nil && seconds != math.Trunc(seconds) {
			fields["expires_in"] = strconv.AppendInt(nil, int64(max(seconds, 1)), 10) // 0 would mean unknown
			if body, err = json.Marshal(fields); err != nil {
				return nil, err
			}
		}
	}
	response.Body, response.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return response, nil
}
