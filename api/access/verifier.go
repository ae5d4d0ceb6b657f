package access

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/json" // case-sensitive, as the names of claims are
	"github.com/go-jose/go-jose/v4/jwt"
)

const (
	// clockSkew is how far the issuer's clock may be ahead. It does not extend the expiry.
	clockSkew = time.Minute
	// maxCached bounds the cache of verified tokens, at a few hundred bytes each.
	maxCached = 10_000
)

// VerifierConfig configures a [Verifier].
type VerifierConfig struct {
	Issuer    string
	Audiences []string // a JWT must have one of them
	KeysURL   string   // "": found by OpenID Connect discovery

	NameClaims  []string // the first one with a value is the name
	GroupsClaim string
	// The groups that have each permission; [Everybody] matches all. Write and close include read.
	ReadGroups, WriteGroups, CloseGroups []string

	TLS       func() *tls.Config // nil: the system's CA certificates
	Transport http.RoundTripper  // nil: the network, with TLS
	Now       func() time.Time
	Logger    *slog.Logger // nil: no logs
}

// Verifier verifies JWTs while [Verifier.Run] runs. It is safe for concurrent use.
type Verifier struct {
	config VerifierConfig
	keys   *keySource

	mu    sync.RWMutex
	cache map[[sha256.Size]byte]verified
}

// verified is the result for a valid token. It holds until the token expires or the keys are replaced.
type verified struct {
	identity Identity
	expiry   time.Time
	keys     *keySet
}

// NewVerifier returns a verifier. It does not contact the issuer.
func NewVerifier(config VerifierConfig) (*Verifier, error) {
	if config.Issuer == "" || len(config.Audiences) == 0 || config.Now == nil { // the library skips the check of an empty value
		return nil, errors.New("signin: Issuer, Audiences and Now are required")
	}
	config.Logger = cmp.Or(config.Logger, slog.New(slog.DiscardHandler))
	v := &Verifier{config: config, cache: map[[sha256.Size]byte]verified{}}
	v.keys = newKeySource(&v.config)
	return v, nil
}

// Run keeps the issuer's keys current until ctx ends. An outage of the issuer is only logged.
func (v *Verifier) Run(ctx context.Context) { v.keys.run(ctx) }

// Verify returns the identity in a JWT. Its error is meant for the sender, and is
// [ErrNoKeys] if the token may be valid.
func (v *Verifier) Verify(ctx context.Context, token string) (Identity, error) {
	hash := sha256.Sum256([]byte(token))
	v.mu.RLock()
	result, found := v.cache[hash]
	v.mu.RUnlock()
	if found && result.keys == v.keys.current.Load() && v.config.Now().Before(result.expiry) {
		return result.identity, nil
	}
	result, err := v.verify(ctx, token)
	if err != nil {
		return Identity{}, err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if len(v.cache) >= maxCached {
		clear(v.cache) // most have expired, and the others cost one signature check each
	}
	v.cache[hash] = result
	return result.identity, nil
}

func (v *Verifier) verify(ctx context.Context, token string) (verified, error) {
	// Only asymmetric algorithms: with HMAC, the public key would be enough to sign.
	signed, err := jose.ParseSignedCompact(token, []jose.SignatureAlgorithm{
		jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512, jose.ES256, jose.ES384, jose.ES512, jose.EdDSA,
	})
	if err != nil {
		return verified{}, errors.New("the JWT is malformed, or not signed with RSA, ECDSA or Ed25519")
	}
	// The claims come first, so that a token for another service causes no request to the issuer.
	var standard jwt.Claims
	var all map[string]any
	payload := signed.UnsafePayloadWithoutVerification()
	if json.Unmarshal(payload, &standard) != nil || json.Unmarshal(payload, &all) != nil {
		return verified{}, errors.New("the claims of the JWT are malformed")
	}
	if err := v.checkClaims(&standard); err != nil {
		return verified{}, err
	}
	keys := v.keys.current.Load()
	if !keys.verifies(signed) {
		reachable := v.keys.refresh(ctx) // the issuer may have rotated its keys
		if keys = v.keys.current.Load(); !keys.verifies(signed) {
			if !reachable && !keys.has(signed.Signatures[0].Header.KeyID) {
				return verified{}, ErrNoKeys
			}
			return verified{}, errors.New("the JWT is not signed with a key of the issuer; if the key is new, retry in 10 seconds")
		}
	}
	return verified{v.config.identity(all), standard.Expiry.Time(), keys}, nil
}

func (v *Verifier) checkClaims(claims *jwt.Claims) error {
	now := v.config.Now()
	err := claims.ValidateWithLeeway(jwt.Expected{Issuer: v.config.Issuer, AnyAudience: v.config.Audiences, Time: now}, clockSkew)
	switch {
	case errors.Is(err, jwt.ErrInvalidIssuer):
		return fmt.Errorf("the issuer of the JWT, %.200q, is not --api-jwt-issuer", claims.Issuer)
	case errors.Is(err, jwt.ErrInvalidAudience):
		return fmt.Errorf("the audience of the JWT, %.200q, is not in --api-jwt-audience", []string(claims.Audience[:min(len(claims.Audience), 5)]))
	case claims.Expiry == nil:
		return errors.New("the JWT has no expiry")
	case !now.Before(claims.Expiry.Time()):
		return fmt.Errorf("the JWT expired at %s: sign in again; if that does not help, the proxy must renew it (oauth2-proxy: --cookie-refresh)",
			claims.Expiry.Time().UTC().Format(time.RFC3339))
	case err != nil:
		return errors.New("the JWT is not valid yet: compare the clocks of the issuer and this replica")
	}
	return nil
}
