package api

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"

	"deliverystat/internal/base/reload"
	"deliverystat/internal/domain/apiaccess"
)

// Token is a line of a token file.
type Token struct {
	Secret string
	Name   string // of its holder; may be empty
	Write  bool   // permission to change thresholds and claims
	Close  bool   // permission to close deliveries by hand; separate, because only that changes counts
}

// Tokens are the bearer tokens of a file, one per line; blank lines and comments after # are
// ignored. A changed file is reloaded within seconds. A file with only comments denies every
// request. While the file is unreadable, invalid or empty, the previous tokens stay valid.
type Tokens struct{ known *reload.Value[[]knownToken] }

// knownToken is a Token without its secret.
type knownToken struct {
	hash    [sha256.Size]byte
	session string // the value of its session cookie
	name    string
	write   bool
	close   bool
}

// NewTokens reads the tokens of the file at path. An unreadable or empty file and an invalid
// line are errors.
func NewTokens(path string, logger *slog.Logger) (*Tokens, error) {
	known, err := reload.New(reload.Periodic, logger, func(contents [][]byte) ([]knownToken, error) {
		tokens, err := apiaccess.ParseTokens(contents[0])
		if errors.Is(err, apiaccess.ErrNoTokens) {
			logger.Warn("token file has no tokens; denying all requests", "file", path)
			return nil, nil
		}
		known := make([]knownToken, 0, len(tokens))
		for _, token := range tokens {
			known = append(known, knownToken{sha256.Sum256([]byte(token.Secret)), sessionOf(token.Secret), token.Name, token.Write, token.Close})
		}
		return known, err
	}, path)
	if err != nil {
		return nil, fmt.Errorf("reading token file: %w", err)
	}
	return &Tokens{known}, nil
}

// Valid reports whether token is in the file.
func (t *Tokens) Valid(token string) bool {
	_, ok := t.find(token)
	return ok
}

// find looks up a token. It takes the same time for all tokens of the same length.
func (t *Tokens) find(token string) (found knownToken, ok bool) {
	hash := sha256.Sum256([]byte(token))
	for _, known := range t.known.Get() {
		// Hashes, not tokens: comparing tokens would reveal their length.
		if subtle.ConstantTimeCompare(hash[:], known.hash[:]) == 1 {
			found, ok = known, true
		}
	}
	return found, ok
}

// hasSession reports whether value is the session cookie of a token in the file.
func (t *Tokens) hasSession(value string) bool {
	found := 0
	for _, known := range t.known.Get() {
		found |= subtle.ConstantTimeCompare([]byte(value), []byte(known.session))
	}
	return found == 1
}

// sessionOf derives the session cookie from a token with a one-way function. So replicas need no shared
// session state, and revoking the token revokes the cookie.
func sessionOf(token string) string {
	mac := hmac.New(sha256.New, []byte(token))
	_, _ = mac.Write([]byte("deliverystat session")) // never fails
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// ReadTokens returns the tokens of the file at path: at least one. Unlike [NewTokens], it
// rejects a file with only comments.
func ReadTokens(path string) ([]Token, error) {
	parsed, err := apiaccess.ReadTokens(path)
	if err != nil {
		return nil, err
	}
	tokens := make([]Token, len(parsed))
	for i, token := range parsed {
		tokens[i] = Token(token)
	}
	return tokens, nil
}

// authenticate requires a valid bearer token or session cookie. Tokens in the query string are not
// accepted, because they would end up in logs.
func (a *API) authenticate(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch _, given := bearer(r); {
		case a.authorized(r):
			next.ServeHTTP(w, r)
		case given:
			w.Header().Set("WWW-Authenticate", `Bearer realm="deliverystat", error="invalid_token"`)
			fail(w, r, problemUnauthorized, "the token is not valid")
		default:
			w.Header().Set("WWW-Authenticate", `Bearer realm="deliverystat"`)
			fail(w, r, problemUnauthorized, "send an API token in the header Authorization: Bearer <token>")
		}
	})
}

// authorized reports whether the credentials of r are currently valid.
func (a *API) authorized(r *http.Request) bool {
	if a.options.Tokens == nil {
		return true
	}
	if token, given := bearer(r); given {
		return a.options.Tokens.Valid(token)
	}
	cookie, err := r.Cookie(sessionCookie)
	return err == nil && a.options.Tokens.hasSession(cookie.Value)
}

// bearer returns the token of a request.
func bearer(r *http.Request) (token string, given bool) {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	return strings.TrimSpace(token), strings.EqualFold(scheme, "Bearer")
}

// caller is the sender of a request, with its permissions.
type caller struct {
	name        string // "" if the token has no name, or there are no tokens
	writeDenied string // "" if it may write

	mayClose bool
}

// caller identifies the sender of r. Only the header counts: browsers send cookies automatically.
func (a *API) caller(r *http.Request) caller {
	if a.options.Tokens == nil {
		if a.options.OpenToAll {
			return caller{mayClose: true}
		}
		return caller{writeDenied: "writes require --api-token-file, with lines such as TOKEN NAME write"}
	}
	token, given := bearer(r)
	known, ok := a.options.Tokens.find(token)
	switch {
	case !given || !ok:
		return caller{writeDenied: "writes require a token in the Authorization header"}
	case !known.write:
		return caller{known.name, "this token is read-only: its line in the token file must be TOKEN NAME write", known.close}
	default:
		return caller{name: known.name, mayClose: known.close}
	}
}
