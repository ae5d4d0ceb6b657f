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
	"time"

	"deliverystat/api/access"
	"deliverystat/internal/reload"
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
// request. While the file is unreadable or empty, the previous tokens stay valid. An invalid line of
// a reloaded file grants nothing, and does not keep a removed token valid.
type Tokens struct{ known *reload.Value[[]knownToken] }

// knownToken is a Token without its secret.
type knownToken struct {
	hash    [sha256.Size]byte
	session string // the value of its session cookie
	holder  access.Identity
}

// NewTokens reads the tokens of the file at path. An unreadable or empty file and an invalid
// line are errors.
func NewTokens(path string, logger *slog.Logger) (*Tokens, error) {
	started := false
	known, err := reload.New(reload.Periodic, logger, func(contents [][]byte) ([]knownToken, error) {
		tokens, err := access.ParseTokens(contents[0])
		switch {
		case errors.Is(err, access.ErrNoTokens):
			logger.Warn("token file has no tokens; denying all requests", "file", path)
		case started && errors.Is(err, access.ErrInvalidLine):
			logger.Warn("token file has an invalid line; only the valid lines apply", "file", path, "valid_lines", len(tokens), "err", err)
		case err != nil:
			return nil, err
		}
		known := make([]knownToken, 0, len(tokens))
		for _, token := range tokens {
			holder := access.Identity{Name: token.Name, Read: true, Write: token.Write, Close: token.Close}
			known = append(known, knownToken{sha256.Sum256([]byte(token.Secret)), sessionOf(token.Secret), holder})
		}
		return known, nil
	}, path)
	if err != nil {
		return nil, fmt.Errorf("reading token file: %w", err)
	}
	started = true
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
	parsed, err := access.ReadTokens(path)
	if err != nil {
		return nil, err
	}
	tokens := make([]Token, len(parsed))
	for i, token := range parsed {
		tokens[i] = Token(token)
	}
	return tokens, nil
}

// sessionCookie authorizes a browser's reads, because an EventSource cannot send a header.
const sessionCookie = "deliverystat_session"

// sessionMaxAge is long enough for a wall display. Revoking the token ends the session earlier.
const sessionMaxAge = 30 * 24 * time.Hour

// beginSession serves POST /v1/session. It needs the token itself: a cookie or a JWT gets no session.
func (a *API) beginSession(w http.ResponseWriter, r *http.Request) *problemError {
	if errs := noParameters(r.URL.RawQuery); len(errs) > 0 {
		return invalid(errs...)
	}
	if a.caller(r).credential == byToken {
		token, _ := bearer(r.Header.Get("Authorization"))
		setSession(w, r, sessionOf(token), sessionMaxAge)
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// endSession serves DELETE /v1/session.
func (a *API) endSession(w http.ResponseWriter, r *http.Request) *problemError {
	if errs := noParameters(r.URL.RawQuery); len(errs) > 0 {
		return invalid(errs...)
	}
	setSession(w, r, "", -time.Second)
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// setSession sets the cookie without a path. Browsers then default to the directory of the request URL:
// /v1, after any prefix that a proxy adds.
func setSession(w http.ResponseWriter, r *http.Request, value string, maxAge time.Duration) {
	http.SetCookie(w, &http.Cookie{ //nolint:gosec // G124: inside a network the API may be served without TLS
		Name: sessionCookie, Value: value, MaxAge: int(maxAge / time.Second), HttpOnly: true, SameSite: http.SameSiteStrictMode,
		Secure: r.TLS != nil || strings.EqualFold(r.Header.Get("X-Forwarded-Proto"), "https"),
	})
}
