package access_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/go-jose/go-jose/v4"
	"github.com/stretchr/testify/require"

	"deliverystat/api/access"
	"deliverystat/api/access/signintest"
)

type claims = map[string]any

func configOf(issuer *signintest.Issuer) access.VerifierConfig {
	return access.VerifierConfig{
		Issuer: issuer.URL, Audiences: []string{signintest.Audience}, Transport: issuer, Now: time.Now,
		NameClaims: []string{"email", "sub"}, GroupsClaim: "groups",
		ReadGroups: []string{"staff"}, WriteGroups: []string{"desk"}, CloseGroups: []string{"leads"},
	}
}

func run(tb testing.TB, config access.VerifierConfig) *access.Verifier {
	tb.Helper()
	v, err := access.NewVerifier(config)
	require.NoError(tb, err)
	var running sync.WaitGroup
	ctx := tb.Context()
	running.Go(func() { v.Run(ctx) })
	tb.Cleanup(running.Wait)
	return v
}

// pass advances the clock of a bubble.
func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func tomorrow() time.Time { return time.Now().Add(24 * time.Hour) }

func errorOf(t *testing.T, v *access.Verifier, token string) error {
	t.Helper()
	_, err := v.Verify(t.Context(), token)
	return err
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// serving responds to every request with a document.
func serving(document string) http.RoundTripper {
	return roundTripper(func(*http.Request) (*http.Response, error) {
		recorder := httptest.NewRecorder()
		_, _ = recorder.WriteString(document)
		return recorder.Result(), nil
	})
}

func TestClaimsBecomeANameAndPermissions(t *testing.T) {
	t.Parallel()
	issuer := signintest.New("https://issuer.example")
	for name, test := range map[string]struct {
		groupsClaim string
		claims      claims
		want        access.Identity
	}{
		"a list":                          {"groups", claims{"email": "a@example.com", "name": "Kim", "groups": []any{7, "desk", "leads"}}, access.Identity{Name: "a@example.com", Read: true, Write: true, Close: true}},
		"a string":                        {"groups", claims{"groups": "staff"}, access.Identity{Name: "subject", Read: true}},
		"too many groups":                 {"groups", claims{"_claim_names": claims{"groups": "src1"}}, access.Identity{Name: "subject", GroupsOmitted: true}},
		"close alone":                     {"groups", claims{"groups": "leads"}, access.Identity{Name: "subject", Read: true, Close: true}},
		"similar groups":                  {"groups", claims{"groups": []string{"Desk", "help desk", "*"}}, access.Identity{Name: "subject"}},
		"nested":                          {"realm_access.roles", claims{"realm_access": claims{"roles": []string{"desk"}}}, access.Identity{Name: "subject", Read: true, Write: true}},
		"dots in a key":                   {"https://a.example/app.roles", claims{"https://a.example/app": claims{"roles": "staff"}}, access.Identity{Name: "subject", Read: true}},
		"an unverified mail":              {"groups", claims{"email": "a@example.com", "email_verified": false}, access.Identity{Name: "subject"}},
		"a mail as the group":             {"email", claims{"email": "staff"}, access.Identity{Name: "staff", Read: true}},
		"an unverified mail as the group": {"email", claims{"email": "leads", "email_verified": "false"}, access.Identity{Name: "subject"}},
		"several audiences":               {"groups", claims{"aud": []string{"other", signintest.Audience}, "sub": nil}, access.Identity{}},
	} {
		config := configOf(issuer)
		config.GroupsClaim = test.groupsClaim
		got, err := run(t, config).Verify(t.Context(), issuer.Token(tomorrow(), test.claims))
		require.NoError(t, err, name)
		require.Equal(t, test.want, got, name)
	}
}

func TestEverybodyNeedsNoGroupsAndLongNamesStayDistinct(t *testing.T) {
	t.Parallel()
	issuer := signintest.New("https://issuer.example")
	config := configOf(issuer)
	config.ReadGroups = []string{"*"}
	v, names := run(t, config), map[string]bool{}
	for _, end := range []string{"1", "2"} {
		got, err := v.Verify(t.Context(), issuer.Token(tomorrow(), claims{"sub": strings.Repeat("가", 70) + end}))
		require.NoError(t, err)
		require.Equal(t, access.Identity{Name: got.Name, Read: true}, got)
		require.Equal(t, 64, utf8.RuneCountInString(got.Name))
		names[got.Name] = true
	}
	require.Len(t, names, 2)
}

func TestKeysRotate(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		issuer := signintest.New("https://issuer.example")
		v, first := run(t, configOf(issuer)), issuer.Token(tomorrow(), nil)
		require.NoError(t, errorOf(t, v, first))

		pass(time.Minute)
		issuer.Rotate()
		second := issuer.Token(tomorrow(), nil)
		require.NoError(t, errorOf(t, v, second), "the first request with a new key")
		require.ErrorContains(t, errorOf(t, v, first), "not signed with a key of the issuer")

		issuer.Rotate()
		pass(5 * time.Minute)
		require.ErrorContains(t, errorOf(t, v, second), "not signed with a key of the issuer", "a withdrawn key, although the token was cached")
	})
}

func TestUnknownKeysCauseOneFetchInTenSeconds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		issuer, stranger := signintest.New("https://issuer.example"), signintest.New("https://issuer.example")
		v := run(t, configOf(issuer))
		for range 59 {
			stranger.Rotate()
			require.ErrorContains(t, errorOf(t, v, stranger.Token(tomorrow(), nil)), "not signed with a key of the issuer")
			pass(time.Second)
		}
		require.EqualValues(t, 6, issuer.Fetches.Load())
	})
}

func TestAnOutageOfTheIssuer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		issuer := signintest.New("https://issuer.example")
		issuer.Down.Store(true)
		v, token := run(t, configOf(issuer)), issuer.Token(tomorrow(), nil)
		require.ErrorIs(t, errorOf(t, v, token), access.ErrNoKeys)

		issuer.Down.Store(false)
		pass(10 * time.Second)
		require.NoError(t, errorOf(t, v, token))

		issuer.Down.Store(true)
		pass(time.Hour)
		require.NoError(t, errorOf(t, v, issuer.Token(tomorrow(), nil)), "known keys stay valid")
		issuer.Rotate()
		require.ErrorIs(t, errorOf(t, v, issuer.Token(tomorrow(), nil)), access.ErrNoKeys)
	})
}

func TestAnIssuerThatHangsHoldsFewRequests(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		issuer := signintest.New("https://issuer.example")
		config := configOf(issuer)
		config.Transport = roundTripper(func(r *http.Request) (*http.Response, error) {
			<-r.Context().Done()
			return nil, r.Context().Err()
		})
		v, token, results := run(t, config), issuer.Token(tomorrow(), nil), make(chan error, 100)
		for range cap(results) {
			go func() { results <- errorOf(t, v, token) }()
		}
		synctest.Wait()
		require.Len(t, results, 100-64)
		pass(3 * time.Second)
		require.Len(t, results, 100)
		require.ErrorIs(t, <-results, access.ErrNoKeys)
	})
}

func TestAKeySetURLWithSeveralKindsOfKeys(t *testing.T) {
	t.Parallel()
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	edPublic, edKey, err := ed25519.GenerateKey(rand.Reader)
	require.NoError(t, err)
	encryptionPublic, encryptionKey, err := ed25519.GenerateKey(rand.Reader)
	require.NoError(t, err)
	document, err := json.Marshal(claims{"keys": []any{
		claims{"kty": "future"}, jose.JSONWebKey{Key: &rsaKey.PublicKey}, jose.JSONWebKey{Key: edPublic}, jose.JSONWebKey{Key: encryptionPublic, Use: "enc"},
	}})
	require.NoError(t, err)
	issuer := signintest.New("not a URL")
	config := configOf(issuer)
	config.KeysURL, config.Transport = "https://keys.example", serving(string(document))
	v, payload := run(t, config), issuer.Claims(tomorrow(), nil)

	require.NoError(t, errorOf(t, v, signintest.Sign(jose.RS256, rsaKey, payload)))
	require.NoError(t, errorOf(t, v, signintest.Sign(jose.EdDSA, edKey, payload)))
	require.ErrorContains(t, errorOf(t, v, signintest.Sign(jose.EdDSA, encryptionKey, payload)), "not signed with a key of the issuer")
}

func TestTheLogSaysWhyDiscoveryFailed(t *testing.T) {
	t.Parallel()
	for document, want := range map[string]string{
		`<html>`: "has no jwks_uri",
		`{"issuer":"https://issuer.example/","jwks_uri":"https://issuer.example/keys"}`: "--api-jwt-issuer must match exactly",
		`{"issuer":"https://issuer.example","jwks_uri":"http://issuer.example/keys"}`:   "want an https URL",
		`{"issuer":"https://issuer.example","jwks_uri":"https://issuer.example/keys"}`:  "not a JSON Web Key Set",
	} {
		var log strings.Builder
		issuer := signintest.New("https://issuer.example")
		config := configOf(issuer)
		config.Transport, config.Logger = serving(document), slog.New(slog.NewTextHandler(&log, nil))
		require.ErrorIs(t, errorOf(t, run(t, config), issuer.Token(tomorrow(), nil)), access.ErrNoKeys)
		require.Contains(t, log.String(), want)
	}
}

func TestAnIssuerWithAPrivateCA(t *testing.T) {
	t.Parallel()
	issuer := signintest.New("")
	server := httptest.NewTLSServer(issuer)
	t.Cleanup(server.Close)
	issuer.URL = server.URL
	config, token := configOf(issuer), issuer.Token(tomorrow(), nil)
	config.Transport = nil
	require.ErrorIs(t, errorOf(t, run(t, config), token), access.ErrNoKeys)

	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	config.TLS = func() *tls.Config { return &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12} }
	require.NoError(t, errorOf(t, run(t, config), token))
}

// FuzzClaims signs arbitrary claims, as an issuer that lets people edit their profile does.
func FuzzClaims(f *testing.F) {
	issuer := signintest.New("https://issuer.example")
	config := configOf(issuer)
	config.GroupsClaim = "extra.a.b"
	v := run(f, config)
	f.Add("a@example.com", `{"a":{"b":["desk"]}}`)
	f.Add(strings.Repeat("e\u0301\x00", 80), `{"a.b":[[],null]}`)
	f.Fuzz(func(t *testing.T, email, extra string) {
		if !json.Valid([]byte(extra)) {
			return
		}
		raw := json.RawMessage(extra)
		if got, err := v.Verify(t.Context(), issuer.Token(tomorrow(), claims{"email": email, "extra": raw, "email_verified": raw})); err == nil {
			require.NotEmpty(t, got.Name)
			require.LessOrEqual(t, utf8.RuneCountInString(got.Name), 64)
		}
	})
}

func BenchmarkVerify(b *testing.B) {
	issuer := signintest.New("https://issuer.example")
	v := run(b, configOf(issuer))
	verify := func(b *testing.B, token string) {
		b.Helper()
		if _, err := v.Verify(b.Context(), token); err != nil {
			b.Fatal(err)
		}
	}
	b.Run("first", func(b *testing.B) {
		for b.Loop() {
			b.StopTimer()
			token := issuer.Token(tomorrow(), nil)
			b.StartTimer()
			verify(b, token)
		}
	})
	b.Run("cached", func(b *testing.B) {
		token := issuer.Token(tomorrow(), nil)
		b.ReportAllocs()
		for b.Loop() {
			verify(b, token)
		}
	})
}
