//go:build e2e

package board_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/api/access/signintest"
	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
)

// provider is an OpenID Connect provider without passwords: /login sets the account of a browser. An
// account is named GROUP-ANYTHING, and is its own authorization code and refresh token.
type provider struct {
	*signintest.Issuer

	ended sync.Map // the accounts whose refresh token is no longer valid
}

func startProvider(t *testing.T) *provider {
	t.Helper()
	p, mux := &provider{Issuer: signintest.New("")}, http.NewServeMux()
	mux.Handle("/", p.Issuer)
	mux.HandleFunc("/login", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Set-Cookie", "account="+url.QueryEscape(r.FormValue("as")))
		_, _ = io.WriteString(w, "signed in")
	})
	mux.HandleFunc("/authorize", func(w http.ResponseWriter, r *http.Request) {
		account, err := r.Cookie("account")
		if err != nil {
			http.Error(w, "sign in", http.StatusUnauthorized)
			return
		}
		p.ended.Delete(account.Value)
		w.Header().Set("Location", r.FormValue("redirect_uri")+"?"+url.Values{"code": {account.Value}, "state": {r.FormValue("state")}}.Encode())
		w.WriteHeader(http.StatusFound)
	})
	mux.HandleFunc("/token", func(w http.ResponseWriter, r *http.Request) {
		const lifetime = 15 * time.Second
		account := r.FormValue("code") + r.FormValue("refresh_token")
		w.Header().Set("Content-Type", "application/json")
		if _, ended := p.ended.Load(account); ended {
			w.WriteHeader(http.StatusBadRequest)
			_, _ = io.WriteString(w, `{"error":"invalid_grant"}`)
			return
		}
		_ = json.NewEncoder(w).Encode(map[string]any{
			"token_type": "Bearer", "access_token": "unused", "refresh_token": account, "expires_in": lifetime.Seconds(), "id_token": p.tokenOf(account, lifetime),
		})
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	p.URL = server.URL
	return p
}

func (p *provider) tokenOf(account string, lifetime time.Duration) string {
	group, _, _ := strings.Cut(account, "-")
	return p.Token(time.Now().Add(lifetime), map[string]any{"sub": account, "email": account + "@example.com", "name": "Operator", "groups": []string{group}})
}

// serveWithSignIn starts a replica with the live deliveries D-1 and D-2, at which the group desk may write.
func serveWithSignIn(t *testing.T, p *provider) *replica.Replica {
	t.Helper()
	d := harness.Install(t)
	r := d.Serve("one", append(harness.DeskFlags(t), "--api-jwt-issuer="+p.URL, "--api-jwt-audience="+signintest.Audience, "--api-jwt-write-groups=desk")...)
	harness.AwaitReady(t, r)
	d.Produce(d.Record("D-1", "CREATED", 0), d.Record("D-2", "CREATED", 0))
	return r
}

// startOAuth2Proxy runs oauth2-proxy with the configuration in docs/reference/sign-in.md, and returns its URL.
func startOAuth2Proxy(t *testing.T, p *provider, r *replica.Replica) string {
	t.Helper()
	program, err := exec.CommandContext(t.Context(), "../external/install", "oauth2-proxy", "oauth2-proxy=7.15.1").Output()
	require.NoError(t, err)
	page, err := os.ReadFile("../../docs/reference/sign-in.md")
	require.NoError(t, err)
	documented := regexp.MustCompile("(?s)```toml\n(.*?)```").FindSubmatch(page)
	require.NotNil(t, documented)
	dir := t.TempDir()
	config, log := filepath.Join(dir, "oauth2-proxy.cfg"), filepath.Join(dir, "log")
	require.NoError(t, os.WriteFile(config, documented[1], 0o600))
	ports, err := process.FreePorts(1)
	require.NoError(t, err)
	address := fmt.Sprintf("127.0.0.1:%d", ports[0])
	proxy, err := process.Start(log, nil, strings.TrimSpace(string(program)), "--config="+config, "--http-address="+address,
		"--oidc-issuer-url="+p.URL, "--upstream=http://"+r.HTTP, "--redirect-url=http://"+address+"/oauth2/callback",
		"--client-secret=unused", "--cookie-secret="+strings.Repeat("k", 32), "--cookie-secure=false", "--cookie-refresh=2s")
	require.NoError(t, err)
	t.Cleanup(func() {
		_ = proxy.Kill()
		if t.Failed() {
			harness.KeepLog(t, "oauth2-proxy", log)
		}
	})
	harness.Eventually(t, "oauth2-proxy listens", func() (string, bool) {
		text, _ := os.ReadFile(log)
		require.True(t, proxy.Running(), "%s", text)
		status, _, err := exchangeWith(t, http.DefaultClient, http.MethodGet, "http://"+address+"/ping")
		return fmt.Sprint(err), status == http.StatusOK
	})
	return "http://" + address
}

// exchangeWith sends a request without a body. Headers come as name, value, name, value.
func exchangeWith(t *testing.T, client *http.Client, method, target string, headers ...string) (status int, body string, err error) {
	t.Helper()
	q, err := http.NewRequestWithContext(t.Context(), method, target, nil)
	require.NoError(t, err)
	for i := 0; i < len(headers); i += 2 {
		q.Header.Set(headers[i], headers[i+1])
	}
	response, err := client.Do(q)
	if err != nil {
		return 0, "", err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	return response.StatusCode, string(text), err
}

func openAt(t *testing.T, first string, then ...string) *browser.Page {
	t.Helper()
	page, err := browser.Open(t.Context(), first)
	require.NoError(t, err)
	t.Cleanup(page.Close)
	require.NoError(t, page.Before(insist))
	for _, address := range then {
		require.NoError(t, page.Go(address))
	}
	return page
}

// shownOf is an expression for the IDs of the visible parts that concern authentication.
const shownOf = `["login", "sign-in", "signed-in"].filter((id) => document.getElementById(id).checkVisibility())`

func TestTwoPeopleSignInThroughOAuth2Proxy(t *testing.T) {
	t.Parallel()
	p := startProvider(t)
	r := serveWithSignIn(t, p)
	proxy := startOAuth2Proxy(t, p, r)
	signIn := func(account, delivery string) *browser.Page {
		return openAt(t, p.URL+"/login?as="+account, proxy+"/?lang=en&delivery="+delivery)
	}
	day, night := signIn("desk-day", "D-1"), signIn("desk-night", "D-2")

	for account, page := range map[string]*browser.Page{"desk-day": day, "desk-night": night} {
		waitText(t, page, "signed-in", "Signed in as "+account+"@example.com")
		waitValue(t, page, shownOf, "signed-in")
		click(t, page, "#take")
		waitText(t, page, "taken", "Claimed by you")
	}
	for id, want := range map[string]string{"D-1": "desk-day@example.com", "D-2": "desk-night@example.com"} {
		harness.Eventually(t, "a token holder sees the claim", func() (string, bool) {
			_, delivery := harness.RequestAs(t, r, "the-wall", http.MethodGet, "/v1/deliveries/"+id, "")
			taken, _ := delivery["taken"].(map[string]any)
			return fmt.Sprint(delivery), taken["by"] == want
		})
	}
	require.NoError(t, day.Screenshot("signed-in"))
	do(t, night, `window.interruptions = 0; const age = document.getElementById("age");
		new MutationObserver(() => { if (/no connection|not signed in/.test(age.textContent)) interruptions++; })
			.observe(age, {subtree: true, childList: true, characterData: true});`)

	t.Run("an expired sign-in keeps the note", func(t *testing.T) {
		fillIn(t, day, "#note", "the rider calls back")
		p.ended.Store("desk-day", true)
		waitText(t, day, "sign-in-why", "Your sign-in has expired")
		waitShown(t, day, "that it is not current", isNotCurrent)
		click(t, day, "#take")
		waitText(t, day, "taking-why", "Not saved: sign in again")
		waitValue(t, day, shownOf, "sign-in")
		require.NoError(t, day.Screenshot("sign-in-expired"))
		broken, err := day.Axe()
		require.NoError(t, err)
		require.Empty(t, broken)

		// The link opens a tab, which signs in. Closing it returns to the board.
		do(t, day, `const link = document.querySelector("#sign-in a");
			link.onclick = (e) => { e.preventDefault(); window.tab = open(link.href, link.target); }; link.focus();`)
		require.NoError(t, day.Type("\r"))
		waitValue(t, day, `tab.location.pathname + (tab.document.getElementById("signed-in") !== null)`, "/true")
		do(t, day, `tab.close();`)
		waitValue(t, day, shownOf, "signed-in")
		click(t, day, "#take")
		waitText(t, day, "notes", "the rider calls back")
	})

	t.Run("a renewed JWT keeps the board current", func(t *testing.T) {
		waitShown(t, night, "that it is current", isCurrent) // its first JWT has expired by now
		waitValue(t, night, "interruptions", "0")
	})

	t.Run("a missing group", func(t *testing.T) {
		page := signIn("sales-1", "D-1")
		waitText(t, page, "sign-in-why", "Your account has no access")
		waitValue(t, page, shownOf, "sign-in")
	})

	t.Run("the cookie does not authorize another origin", func(t *testing.T) {
		jar, err := cookiejar.New(nil)
		require.NoError(t, err)
		client := &http.Client{Jar: jar}
		for _, target := range []string{p.URL + "/login?as=desk-day", proxy} {
			status, _, err := exchangeWith(t, client, http.MethodGet, target)
			require.NoError(t, err)
			require.Equal(t, http.StatusOK, status)
		}
		status, body, err := exchangeWith(t, client, http.MethodDelete, proxy+"/v1/deliveries/D-1/taken", "Origin", "https://other.example")
		require.NoError(t, err)
		require.Equal(t, http.StatusForbidden, status)
		require.Contains(t, body, "/problems/cross-origin")
		status, body, err = exchangeWith(t, client, http.MethodDelete, proxy+"/v1/deliveries/D-1/taken", "Origin", proxy)
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, status, body)
	})
}

// Other proxies redirect every request of an expired session, or forward the expired JWT.
func TestTheBoardBehindAProxyThatRedirects(t *testing.T) {
	t.Parallel()
	p := startProvider(t)
	var jwt atomic.Value // "": redirect
	valid := p.tokenOf("desk-day", time.Hour)
	jwt.Store(valid)
	proxy := behindIngress(t, serveWithSignIn(t, p), func(w http.ResponseWriter, q *http.Request, service http.Handler) {
		token := jwt.Load().(string)
		if token == "" {
			http.Redirect(w, q, p.URL+"/authorize", http.StatusFound)
			return
		}
		q.Header.Set("Authorization", "Bearer "+token)
		service.ServeHTTP(w, q)
	})
	page := openAt(t, "about:blank", proxy+"/?lang=en&delivery=D-1")
	waitText(t, page, "taken", "Unclaimed")

	for note, expired := range map[string]string{"redirected": "", "forwarded": p.tokenOf("desk-day", -time.Second)} {
		fillIn(t, page, "#note", note)
		jwt.Store(expired)
		click(t, page, "#take")
		waitText(t, page, "taking-why", "Not saved: sign in again")
		waitValue(t, page, shownOf, "sign-in")
		jwt.Store(valid)
		waitValue(t, page, shownOf, "signed-in")
		click(t, page, "#take")
		waitText(t, page, "notes", note)
	}
}
