//go:build e2e

package board_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// insist is a script that sends a change again if Kafka was too slow for it, or the replica stale, as a
// person would. On a busy machine that happens.
const insist = `{ const send = fetch;
	window.fetch = async (path, options) => {
		if (!["PUT", "DELETE"].includes(options?.method)) return send(path, options);
		for (;;) {
			const answer = await send(path, {...options, signal: null});
			if (!/in time, and nothing was saved|problems\/too-stale/.test(await answer.clone().text())) return answer;
		}
	}; }`

// hasten is a script that has the page do twice a second what it does every few seconds or minutes.
const hasten = `{ const later = setTimeout; window.setTimeout = (f, ms) => later(f, Math.min(ms, 500)); }`

// do runs a script that returns nothing.
func do(t *testing.T, page *browser.Page, script string) {
	t.Helper()
	_, err := browser.Eval[bool](page, "(() => { "+script+" })() ?? true")
	require.NoError(t, err)
}

// waitText waits until an element has a text, and returns all of it.
func waitText(t *testing.T, page *browser.Page, id, want string) string {
	t.Helper()
	var text string
	harness.Eventually(t, fmt.Sprintf("%q in %s", want, id), func() (string, bool) {
		var err error
		text, err = browser.Eval[string](page, `document.getElementById("`+id+`").textContent`)
		require.NoError(t, err)
		return text, strings.Contains(text, want)
	})
	return text
}

// waitValue waits until an expression, written as a string, has a value.
func waitValue(t *testing.T, page *browser.Page, expression, want string) {
	t.Helper()
	harness.Eventually(t, fmt.Sprintf("%q of %s", want, expression), func() (string, bool) {
		got, err := browser.Eval[string](page, "String("+expression+")")
		if err != nil { // the page may be loading
			return err.Error(), false
		}
		return got, got == want
	})
}

// valuesOf is an expression for the values of some fields, joined by "|".
func valuesOf(selector string) string {
	return fmt.Sprintf(`Array.from(document.querySelectorAll(%q), (field) => field.value).join("|")`, selector)
}

// click clicks on a button as soon as that is possible.
func click(t *testing.T, page *browser.Page, selector string) {
	t.Helper()
	waitValue(t, page, fmt.Sprintf(`((b) => b?.checkVisibility() && !b.disabled && (b.click() ?? "clicked"))(document.querySelector(%q))`, selector), "clicked")
}

// fillIn gives a field a value, and a picker as soon as it offers it.
func fillIn(t *testing.T, page *browser.Page, selector, value string) {
	t.Helper()
	waitValue(t, page, fmt.Sprintf(`((field, value) => { field.value = value;
		return field.value === value && field.dispatchEvent(new Event("change", {bubbles: true})); })(document.querySelector(%q), %q)`, selector, value), "true")
}

// logIn answers the question for a token.
func logIn(t *testing.T, page *browser.Page, token string) {
	t.Helper()
	fillIn(t, page, "#token", token)
	click(t, page, "#login .main")
	waitShown(t, page, "that it is current", isCurrent)
}

// behindIngress puts a proxy before a replica, and returns its URL. It hands each request to
// handle, which may pass it on.
func behindIngress(t *testing.T, r *replica.Replica, handle func(w http.ResponseWriter, q *http.Request, service http.Handler)) string {
	t.Helper()
	service := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: r.HTTP})
	ingress := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) { handle(w, q, service) }))
	t.Cleanup(ingress.Close)
	return ingress.URL
}
