package api_test

import (
	"bytes"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"deliverystat/api"
	"deliverystat/e2e/guide"
)

// tokenFile writes a token file.
func tokenFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "tokens")
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func TestTokens(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	path := tokenFile(t, "# board\nfirst-token\n\n  second-token  \n")
	tokens, err := api.ReadTokens(path)
	require.NoError(t, err)
	require.Equal(t, []api.Token{{Secret: "first-token"}, {Secret: "second-token"}}, tokens)
	w.options.Tokens, err = api.NewTokens(path, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	a := w.api(t)
	for _, header := range []string{"Bearer first-token", "bearer second-token", "BEARER  first-token"} {
		require.Equal(t, http.StatusOK, get(t, a, "/v1/counts", "Authorization", header).StatusCode, header)
	}
	for header, challenge := range map[string]string{
		"":                     `Bearer realm="deliverystat"`,
		"Basic first-token":    `Bearer realm="deliverystat"`,
		"first-token":          `Bearer realm="deliverystat"`,
		"Bearer":               `Bearer realm="deliverystat", error="invalid_token"`,
		"Bearer first":         `Bearer realm="deliverystat", error="invalid_token"`,
		"Bearer First-token":   `Bearer realm="deliverystat", error="invalid_token"`,
		"Bearer # board":       `Bearer realm="deliverystat", error="invalid_token"`,
		"Bearer first-token x": `Bearer realm="deliverystat", error="invalid_token"`,
	} {
		for _, path := range []string{
			"/v1/counts", "/v1/counts/stream", "/v1/deliveries", "/v1/counts/CREATED", "/v1/deliveries/D-1", "/v1/statuses", "/v1/counts?x=1", "/v1/counts?access_token=first-token",
		} {
			got := get(t, a, path, "Authorization", header)
			requireProblem(t, got, "unauthorized")
			require.Equal(t, challenge, got.Header.Get("WWW-Authenticate"), header)
		}
	}
	for _, path := range []string{"/", "/openapi.yaml"} {
		require.Equal(t, http.StatusOK, get(t, a, path).StatusCode)
	}
	requireProblem(t, get(t, a, "/v1/counts?access_token=first-token", "Authorization", "Bearer first-token"), "invalid-parameters")
}

func TestTokenFileIsReadAgainWhenItChanged(t *testing.T) {
	path := tokenFile(t, "first\n")
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		tokens, err := api.NewTokens(path, slog.New(slog.NewTextHandler(&log, nil)))
		require.NoError(t, err)
		pass := func() { <-time.After(5 * time.Second) }

		require.NoError(t, os.WriteFile(path, []byte("second\n"), 0o600))
		require.True(t, tokens.Valid("first"), "looked at too early")
		pass()
		require.True(t, tokens.Valid("second"))
		require.False(t, tokens.Valid("first"))

		// A mounted secret is replaced by a link to another file, perhaps of the
		// same size and time.
		info, err := os.Stat(path)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(path+".new", []byte("third.\n"), 0o600))
		require.NoError(t, os.Chtimes(path+".new", info.ModTime(), info.ModTime()))
		require.NoError(t, os.Rename(path+".new", path))
		pass()
		require.True(t, tokens.Valid("third."))

		// What cannot be read, or is empty, locks nobody out and lets nobody in.
		for _, breakIt := range []func() error{
			func() error { return os.WriteFile(path, nil, 0o600) },
			func() error { return os.WriteFile(path, []byte("\ufeff \r\n\t\n"), 0o600) },
			func() error { return os.Remove(path) },
		} {
			log.Reset()
			require.NoError(t, breakIt())
			pass()
			require.True(t, tokens.Valid("third."))
			require.False(t, tokens.Valid(""))
			require.Contains(t, log.String(), "keeping previous value")
		}
		require.NoError(t, os.WriteFile(path, []byte("fourth\n"), 0o600))
		pass()
		require.True(t, tokens.Valid("fourth"))
	})
}

// inUTF16 returns text as Windows PowerShell saves it.
func inUTF16(t *testing.T, text string) string {
	t.Helper()
	encoded, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
	require.NoError(t, err)
	return encoded
}

func TestARemovedTokenStopsWorkingBesideAnInvalidLine(t *testing.T) {
	for name, tt := range map[string]struct {
		content string
		valid   []string
	}{
		"a mistyped permission": {"stays\nmistyped Park wirte\nadded\n", []string{"stays", "added"}},
		"its own line":          {"stays\nleaves Kim\n", []string{"stays"}},
		"no valid line":         {"mistyped Park\n", nil},
		"a very long line":      {"mistyped " + strings.Repeat("x", 100_000) + "\nstays\n", []string{"stays"}},
		"UTF-16":                {inUTF16(t, "stays\r\nmistyped Park\r\n"), []string{"stays"}},
		"binary":                {"s\x00t\x00a\x00y\x00s\x00", nil},
	} {
		t.Run(name, func(t *testing.T) {
			path := tokenFile(t, "stays\nleaves Kim write\n")
			synctest.Test(t, func(t *testing.T) {
				var log bytes.Buffer
				tokens, err := api.NewTokens(path, slog.New(slog.NewTextHandler(&log, nil)))
				require.NoError(t, err)

				require.NoError(t, os.WriteFile(path, []byte(tt.content), 0o600))
				<-time.After(5 * time.Second)

				for _, token := range []string{"stays", "leaves", "mistyped", "added", ""} {
					require.Equal(t, slices.Contains(tt.valid, token), tokens.Valid(token), token)
				}
				require.Regexp(t, `level=WARN .*invalid line \d`, log.String())
				require.NotRegexp(t, "mistyped Park|leaves", log.String(), "the log has no secret")
			})
		})
	}
}

func TestATokenFileOfCommentsDeniesEverybody(t *testing.T) {
	path := tokenFile(t, "last\n")
	bubble(t, func(t *testing.T) {
		var log bytes.Buffer
		start := func() *api.API {
			log.Reset()
			w := newWorld(t)
			var err error
			w.options.Tokens, err = api.NewTokens(path, slog.New(slog.NewTextHandler(&log, nil)))
			require.NoError(t, err)
			return w.api(t)
		}
		a := start()
		cookie := send(t, a, http.MethodPost, "/v1/session", "", "Authorization", "Bearer last").Cookies()[0]
		credentials := map[string]string{"Authorization": "Bearer last", "Cookie": cookie.Name + "=" + cookie.Value}
		requireDenied := func(a *api.API) {
			for header, value := range credentials {
				requireProblem(t, get(t, a, "/v1/counts", header, value), "unauthorized")
			}
			requireProblem(t, get(t, a, "/v1/counts"), "unauthorized")
			require.Equal(t, 1, strings.Count(log.String(), `level=WARN msg="token file has no tokens`), log.String())
		}
		server := serve(t, a)
		byToken := server.subscribe(streamPath, "Authorization", credentials["Authorization"])
		byCookie := server.subscribe(streamPath, "Cookie", credentials["Cookie"])
		byToken.expect("counts", 0)
		byCookie.expect("counts", 0)

		require.NoError(t, os.WriteFile(path, []byte("# last\n"), 0o600))
		byToken.expect("as_of", 2500*time.Millisecond) // the file is read again after five seconds
		byCookie.expect("as_of", 2500*time.Millisecond)
		_, more := byToken.read()
		require.False(t, more)
		_, more = byCookie.read()
		require.False(t, more)
		requireDenied(a)

		restarted := start()
		requireDenied(restarted)
		_, err := api.ReadTokens(path)
		require.Error(t, err, "a client needs a token")

		require.NoError(t, os.WriteFile(path, []byte("next\n"), 0o600))
		<-time.After(5 * time.Second)
		require.Equal(t, http.StatusOK, get(t, restarted, "/v1/counts", "Authorization", "Bearer next").StatusCode)
	})
}

func TestInvalidTokenFilesAreRejected(t *testing.T) {
	t.Parallel()
	for content, want := range map[string]string{"": "is empty", " \n\n": "is empty", "good\na b\n": "line 2", "a kim may\n": "line 1: want TOKEN", "a\x00\n\x00": "save it as UTF-8", "a " + strings.Repeat("x", 65) + " read": "want a name"} {
		_, err := api.NewTokens(tokenFile(t, content), slog.New(slog.DiscardHandler))
		require.ErrorContains(t, err, want)
	}
	_, err := api.NewTokens(filepath.Join(t.TempDir(), "none"), slog.New(slog.DiscardHandler))
	require.ErrorIs(t, err, os.ErrNotExist)
}

// The example of the manual can be copied.
func TestTheTokenFileOfTheManual(t *testing.T) {
	t.Parallel()
	example, err := guide.Examples("../docs/reference/desk.md", "token-file")
	require.NoError(t, err)
	tokens, err := api.ReadTokens(tokenFile(t, example[0]))
	require.NoError(t, err)
	require.Equal(t, []api.Token{{Secret: "5f0c3b9a7d"}, {Secret: "81e2d4f6aa", Name: "Wall Seoul"}, {Secret: "c77a01be93", Name: "Kim Min-su", Write: true}}, tokens)
	_, err = api.ReadTokens(tokenFile(t, "x # may write\ny #2\nz Desk #3 write"))
	require.ErrorContains(t, err, "line 3: want TOKEN")
}

// However a file was saved, its tokens are the same.
func TestLinesOfATokenFile(t *testing.T) {
	t.Parallel()
	want := []api.Token{{Secret: "plain"}, {Secret: "t1", Name: "Wall Seoul"}, {Secret: "t2", Name: "김민수", Write: true}}
	for _, content := range []string{
		"plain\nt1 Wall Seoul read\nt2 김민수 write\n", "\ufeff# who\r\n\r\nplain\r\nt1\tWall  Seoul  Read\r\n t2 김민수 WRITE ", "plain\rt1 Wall Seoul read\rt2 김민수 write",
		inUTF16(t, "plain\r\nt1 Wall Seoul read\r\nt2 김민수 write\r\n"),
	} {
		tokens, err := api.ReadTokens(tokenFile(t, content))
		require.NoError(t, err)
		require.Equal(t, want, tokens)
	}
}
