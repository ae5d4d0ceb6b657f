package api

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"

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
	holder  Identity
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
			holder := Identity{Name: token.Name, Read: true, Write: token.Write, Close: token.Close}
			known = append(known, knownToken{sha256.Sum256([]byte(token.Secret)), sessionOf(token.Secret), holder})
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
