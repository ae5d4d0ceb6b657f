package api_test

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-chi/chi/v5"
	"github.com/go-jose/go-jose/v4"
	"github.com/stretchr/testify/require"

	"deliverystat/api/access"
	"deliverystat/api/access/signintest"
	"deliverystat/model"
)

// signInWorld is a desk with a live delivery D-1, at which the groups staff, desk and leads sign in.
func signInWorld(t *testing.T, issuer *signintest.Issuer, tokens ...string) *world {
	t.Helper()
	w, _ := deskWorld(t, tokens...)
	w.deliveries.set(at(-1, -1, 17), model.Delivery{ID: "D-1", Since: eventTime})
	verifier, err := access.NewVerifier(access.VerifierConfig{
		Issuer: issuer.URL, Audiences: []string{signintest.Audience}, Transport: issuer, Now: time.Now,
		NameClaims: []string{"email", "sub"}, GroupsClaim: "groups",
		ReadGroups: []string{"staff"}, WriteGroups: []string{"desk"}, CloseGroups: []string{"leads"},
	})
	require.NoError(t, err)
	var running sync.WaitGroup
	running.Go(func() { verifier.Run(t.Context()) })
	t.Cleanup(running.Wait)
	w.options.SignIn = verifier
	return w
}

func newIssuer() *signintest.Issuer { return signintest.New("https://issuer.example") }

// person returns the header of somebody who is signed in for an hour. All have the same display name.
func person(issuer *signintest.Issuer, email string, groups ...string) []string {
	return []string{"Authorization", "Bearer " + issuer.Token(time.Now().Add(time.Hour), map[string]any{"email": email, "name": "Kim", "groups": groups})}
}

func TestAnInvalidJWTIsUnauthorized(t *testing.T) {
	t.Parallel()
	issuer := newIssuer()
	a, later := signInWorld(t, issuer).api(t), time.Now().Add(time.Hour)
	with := func(name string, value any) string {
		return issuer.Token(later, map[string]any{"groups": "desk", name: value})
	}
	valid, encode := issuer.Claims(later, map[string]any{"groups": "desk"}), base64.RawURLEncoding.EncodeToString
	public, err := x509.MarshalPKIXPublicKey(issuer.PublicKey().Key)
	require.NoError(t, err)
	parts := strings.Split(with("groups", "staff"), ".")
	require.Equal(t, http.StatusOK, get(t, a, "/v1/counts", "Authorization", "Bearer "+with("nbf", time.Now().Unix()+20)).StatusCode)

	for name, test := range map[string]struct{ token, detail string }{
		"expired":                   {with("exp", time.Now().Unix()-1), "expired at"},
		"no expiry":                 {with("exp", nil), "has no expiry"},
		"not valid yet":             {with("nbf", later.Unix()), "not valid yet"},
		"another audience":          {with("aud", "payroll"), `["payroll"], is not in --api-jwt-audience`},
		"no audience":               {with("aud", nil), "--api-jwt-audience"},
		"another issuer":            {with("iss", "https://other.example"), `"https://other.example", is not --api-jwt-issuer`},
		"no issuer":                 {with("iss", nil), "--api-jwt-issuer"},
		"unsigned":                  {encode([]byte(`{"alg":"none"}`)) + "." + encode(valid) + ".", "not signed with RSA"},
		"HS256 with the public key": {signintest.Sign(jose.HS256, jose.JSONWebKey{Key: public, KeyID: issuer.PublicKey().KeyID}, valid), "not signed with RSA"},
		"another key":               {newIssuer().Token(later, map[string]any{"groups": "desk"}), "not signed with a key of the issuer"},
		"changed claims":            {parts[0] + "." + encode(valid) + "." + parts[2], "not signed with a key of the issuer"},
	} {
		got := get(t, a, "/v1/counts", "Authorization", "Bearer "+test.token)
		require.Equal(t, http.StatusUnauthorized, got.StatusCode, name)
		require.Contains(t, requireProblem(t, got, "sign-in-required")["detail"], test.detail, name)
		require.Contains(t, got.Header.Get("WWW-Authenticate"), "invalid_token", name)
	}
	requireProblem(t, get(t, a, "/v1/counts", "X-Forwarded-Email", "a@example.com", "X-Forwarded-Groups", "desk"), "sign-in-required")
}

// recordingCloser closes a delivery at once.
type recordingCloser struct{ deliveries *fakeDeliveries }

func (c recordingCloser) Close(_ context.Context, id string, status model.Status, mark *model.Correction) (model.Position, error) {
	c.deliveries.set(at(-1, -1, 17), model.Delivery{ID: id, Status: status, Closed: true, Correction: mark})
	return at(-1, -1, 17), nil
}

func TestGroupsGrantPermissionsAndTheNameIsRecorded(t *testing.T) {
	t.Parallel()
	issuer := newIssuer()
	w := signInWorld(t, issuer)
	w.options.Closer = recordingCloser{w.deliveries}
	a := w.api(t)
	requireProblem(t, get(t, a, "/v1/counts", person(issuer, "a@example.com", "sales")...), "forbidden")
	require.Equal(t, map[string]any{"name": "a@example.com", "signed_in": true, "may_change": true},
		get(t, a, "/v1/rules", person(issuer, "a@example.com", "desk")...).object(t)["you"])

	for _, test := range []struct{ path, fields, group, otherGroup, recorded string }{
		{"/v1/deliveries/D-1/taken", `"note":"calling"`, "desk", "leads", "by"},
		{"/v1/rules/stuck-after/CREATED", `"after":"1h"`, "desk", "leads", "changed_by"},
		{"/v1/rules/working-days", `"days":["mon"],"zone":"UTC"`, "desk", "leads", "changed_by"},
		{"/v1/deliveries/D-1/closed", `"status":"DELIVERED","reason":"confirmed"`, "leads", "desk", "by"},
	} {
		body, allowed := "{"+test.fields+"}", person(issuer, "a@example.com", test.group)
		denied := send(t, a, http.MethodPut, test.path, body, person(issuer, "a@example.com", "staff", test.otherGroup)...)
		require.Contains(t, requireProblem(t, denied, "forbidden")["detail"], "a group of --api-jwt-")
		nameless := issuer.Token(time.Now().Add(time.Hour), map[string]any{"sub": nil, "groups": test.group})
		denied = send(t, a, http.MethodPut, test.path, body, "Authorization", "Bearer "+nameless)
		require.Contains(t, requireProblem(t, denied, "forbidden")["detail"], "--api-jwt-name-claim")
		require.Equal(t, []string{"by"}, errorsOf(t, send(t, a, http.MethodPut, test.path, `{"by":"b@example.com",`+test.fields+"}", allowed...)))

		require.Contains(t, string(send(t, a, http.MethodPut, test.path, body, allowed...).body), `"`+test.recorded+`":"a@example.com"`)
	}
}

func TestPeopleWithOneDisplayNameAreTwoClaimants(t *testing.T) {
	t.Parallel()
	issuer := newIssuer()
	a := signInWorld(t, issuer).api(t)
	require.Equal(t, http.StatusOK, send(t, a, http.MethodPut, "/v1/deliveries/D-1/taken", "", person(issuer, "a@example.com", "desk")...).StatusCode)
	requireProblem(t, send(t, a, http.MethodPut, "/v1/deliveries/D-1/taken", "", person(issuer, "b@example.com", "desk")...), "already-taken")
}

func TestTokensWorkBesideSignIn(t *testing.T) {
	t.Parallel()
	for header, prefix := range map[string]string{"": "Bearer ", "x-goog-iap-jwt-assertion": ""} {
		issuer := newIssuer()
		w := signInWorld(t, issuer, "with.two.dots script write")
		w.options.SignInHeader = header
		a, jwt := w.api(t), issuer.Token(time.Now().Add(time.Hour), map[string]any{"groups": "staff"})
		name := func(headers ...string) any {
			return get(t, a, "/v1/rules", headers...).object(t)["you"].(map[string]any)["name"]
		}
		if header == "" {
			header = "Authorization"
		} else {
			require.Equal(t, "script", name("Authorization", "Bearer with.two.dots", header, jwt))
			require.Equal(t, "subject", name("Authorization", "Bearer of-the-proxy", header, jwt))
			requireProblem(t, get(t, a, "/v1/counts", "Authorization", "Bearer "+jwt), "unauthorized")
		}
		require.Equal(t, "subject", name(header, prefix+jwt))
		require.Equal(t, "script", name("Authorization", "Bearer with.two.dots"))
		requireProblem(t, get(t, a, "/v1/counts"), "unauthorized")
		require.Empty(t, send(t, a, http.MethodPost, "/v1/session", "", header, prefix+jwt).Cookies(), "a cookie would outlive the JWT")
	}
}

func TestTokensWorkWhileTheIssuerIsDown(t *testing.T) {
	t.Parallel()
	issuer := newIssuer()
	issuer.Down.Store(true)
	a := signInWorld(t, issuer, "of-the-wall").api(t)
	require.Equal(t, http.StatusOK, get(t, a, "/v1/counts", "Authorization", "Bearer of-the-wall").StatusCode)
	requireProblem(t, get(t, a, "/v1/counts", person(issuer, "a@example.com", "desk")...), "sign-in-unavailable")
}

// The proxy adds the JWT to every request with its cookie, whichever page sent it.
func TestEveryCrossOriginWriteWithAJWTIsRejected(t *testing.T) {
	t.Parallel()
	issuer := newIssuer()
	w := signInWorld(t, issuer)
	w.options.AllowedOrigins = []string{"https://wall.example.com"}
	a, writes := w.api(t), 0
	require.NoError(t, chi.Walk(a.Routes(), func(method, route string, _ http.Handler, _ ...func(http.Handler) http.Handler) error {
		if method == http.MethodGet {
			return nil
		}
		writes++
		path := strings.NewReplacer("{id}", "D-1", "{status}", "CREATED").Replace(route)
		pages := [][]string{{"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Site", "same-site"}, {"Origin", "https://other.example"}}
		if path != "/v1/session" {
			pages = append(pages, []string{"Origin", "https://wall.example.com"})
		}
		for _, page := range pages {
			requireProblem(t, send(t, a, method, path, "{}", append(person(issuer, "a@example.com", "desk", "leads"), page...)...), "cross-origin")
		}
		return nil
	}))
	require.GreaterOrEqual(t, writes, 13)
}

func TestAStreamEndsWhenItsJWTExpires(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		issuer := newIssuer()
		s := serve(t, signInWorld(t, issuer).api(t))
		stream := s.subscribe(streamPath, "Authorization", "Bearer "+issuer.Token(time.Now().Add(time.Minute), map[string]any{"groups": "staff"}))
		for e, ok := stream.read(); ok; e, ok = stream.read() {
			require.Less(t, e.after, time.Minute)
		}
		require.InDelta(t, 62.5, time.Since(stream.opened).Seconds(), 2.5)
	})
}

// oauth2-proxy forwards the JWT, its own session cookie of about 2.2 times that size, and the groups once more.
func TestAPersonIn200GroupsSignsIn(t *testing.T) {
	t.Parallel()
	issuer := newIssuer()
	groups := []string{"staff"}
	for i := range 199 {
		groups = append(groups, fmt.Sprintf("CN=delivery-operations-%03d,OU=Security Groups,OU=Corporate,DC=emea,DC=example,DC=com", i))
	}
	headers := person(issuer, "a@example.com", groups...)
	headers = append(headers, "Cookie", "_oauth2_proxy="+strings.Repeat("x", len(headers[1])*22/10), "X-Forwarded-Groups", strings.Join(groups, ","))
	for _, http2 := range []bool{false, true} {
		var protocols http.Protocols
		protocols.SetUnencryptedHTTP2(http2)
		protocols.SetHTTP1(!http2)
		server := serveProtocols(t, signInWorld(t, issuer).api(t), &protocols)

		require.Equal(t, http.StatusOK, server.get("/v1/counts", headers...).StatusCode, "%v", protocols) //nolint:bodyclose // get closes it
	}
	server := serve(t, signInWorld(t, issuer).api(t))
	require.Equal(t, http.StatusRequestHeaderFieldsTooLarge, server.get("/v1/counts", "Cookie", strings.Repeat("x", 140<<10)).StatusCode) //nolint:bodyclose // get closes it
}
