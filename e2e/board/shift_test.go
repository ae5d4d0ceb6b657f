//go:build e2e

package board_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

const (
	courierField  = "deliverystat_attr_courier"
	trackingField = "deliverystat_attr_tracking_number"
	shiftTokens   = "of-kim kim write,close\nrenewed kim write,close\nof-park park write,close\nof-the-wall the wall read\n"
)

// shift is a replica and a browser that the cases of one test share. Each case opens the board anew.
type shift struct {
	*harness.Deployment

	replica *replica.Replica
	page    *browser.Page
	tokens  string // the path of the token file
}

func startShift(t *testing.T, flags ...string) *shift {
	t.Helper()
	s := &shift{Deployment: harness.Install(t)}
	s.tokens = s.WriteFile("tokens", shiftTokens)
	s.replica = s.Serve("one", append([]string{"--api-token-file=" + s.tokens, "--dimensions=region,service", "--stuck-after=5h"}, flags...)...)
	harness.AwaitReady(t, s.replica)
	s.page = openBoard(t, s.replica, "")
	require.NoError(t, s.page.Before(refreshSooner+insist+failRequests))
	return s
}

// awaitCounted waits until the replica reflects all events so far.
func (s *shift) awaitCounted(t *testing.T) {
	t.Helper()
	for _, path := range []string{"/v1/counts", "/v1/deliveries"} {
		harness.Eventually(t, path+" has all events", func() (string, bool) {
			code, body := harness.RequestAs(t, s.replica, "kim", http.MethodGet, path+"?wait=10s&min_position="+s.End(), "")
			return fmt.Sprint(body), code == http.StatusOK
		})
	}
}

// open opens the board on a laptop, in English, as a new tab with a person's token.
func (s *shift) open(t *testing.T, who, query string) {
	t.Helper()
	require.NoError(t, s.page.Size(1280, 800))
	do(t, s.page, `sessionStorage.clear(); sessionStorage.setItem("token", "of-`+who+`");`)
	s.load(t, "lang=en&"+query)
}

// load goes to another address in the same tab.
func (s *shift) load(t *testing.T, query string) {
	t.Helper()
	require.NoError(t, s.page.Go("http://"+s.replica.HTTP+"/?theme=light&"+query))
	waitShown(t, s.page, "that it is current", isCurrent)
}

// look saves and checks the page as it is, on a phone and on a laptop, in both languages.
func (s *shift) look(t *testing.T, name string) {
	t.Helper()
	for _, language := range []string{"ko", "en"} {
		fillIn(t, s.page, "#language", language)
		for _, size := range []struct {
			name          string
			width, height int64
		}{{"360", 360, 740}, {"1280", 1280, 800}} {
			require.NoError(t, s.page.Size(size.width, size.height))
			require.NoError(t, s.page.Screenshot(name+"-"+size.name+"-"+language))
			waitValue(t, s.page, `document.documentElement.scrollWidth > innerWidth`, "false")
		}
	}
	broken, err := s.page.Axe()
	require.NoError(t, err)
	require.Empty(t, broken, name)
}

// passTime is an expression that moves the clock of the page ahead, so that a test need not wait for what the board does later.
func passTime(seconds int) string {
	return fmt.Sprintf(`void ((now) => { Date.now = () => now() + %d; })(Date.now)`, 1000*seconds)
}

func rowButton(id string) string { return `#list [data-id="` + id + `"] .id button` }

func rowBox(id string) string { return `#list [data-id="` + id + `"] input` }

// openWorkingDays opens their form.
func openWorkingDays(t *testing.T, page *browser.Page) {
	t.Helper()
	click(t, page, "#limits-button")
	click(t, page, "#limits-rule [value=working-days]")
}

func closeByHand(t *testing.T, page *browser.Page, status, reason string) {
	t.Helper()
	waitValue(t, page, `document.getElementById("closing").checkVisibility() && (document.getElementById("closing").open = true)`, "true")
	fillIn(t, page, "#closing-status", status)
	fillIn(t, page, "#closing-reason", reason)
	click(t, page, "#closing-send")
}
