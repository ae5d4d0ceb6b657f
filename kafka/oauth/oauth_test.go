package oauth

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestATokenIsSharedRenewedAndKeptThroughAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		var outage error
		fetches := 0
		cache := NewCache("--url", func(context.Context) (Token, error) {
			fetches++
			return Token{strconv.Itoa(fetches), time.Now().Add(100 * time.Second)}, outage
		}, slog.New(slog.NewTextHandler(&log, nil)))
		after := func(seconds int) string {
			time.Sleep(time.Duration(seconds) * time.Second) //nolint:forbidigo // it only advances the clock of synctest
			token, err := cache.Token()
			if err != nil {
				return err.Error()
			}
			return token
		}
		var clients sync.WaitGroup
		for range 20 {
			clients.Go(func() { after(0) })
		}
		clients.Wait()

		require.Equal(t, "1", after(79))
		require.Equal(t, "2", after(1))
		outage = errors.New("down")
		require.Equal(t, "2", after(90))
		require.Equal(t, "2", after(1))
		require.Equal(t, 3, fetches, "a failing endpoint is not asked for each connection")
		require.Contains(t, log.String(), "level=WARN")
		require.Equal(t, "--url: requesting a token: down", after(9))
		outage = nil
		require.Equal(t, "5", after(1))
	})
}

func TestAHangingRenewalDelaysOneCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fetches := 0
		cache := NewCache("--url", func(ctx context.Context) (Token, error) {
			if fetches++; fetches > 1 {
				<-ctx.Done()
			}
			return Token{"valid", time.Now().Add(24 * time.Hour)}, ctx.Err()
		}, slog.New(slog.DiscardHandler))
		_, _ = cache.Token()
		time.Sleep(5 * time.Minute) //nolint:forbidigo // it only advances the clock of synctest
		var first sync.WaitGroup
		first.Go(func() { _, _ = cache.Token() })
		defer first.Wait()
		synctest.Wait()
		require.Equal(t, 2, fetches, "a long-lived token may have been revoked")

		before := time.Now()
		token, err := cache.Token()

		require.NoError(t, err)
		require.Equal(t, "valid", token)
		require.Equal(t, before, time.Now())
	})
}

func fetchFrom(t *testing.T, server *httptest.Server) (Token, error) {
	t.Helper()
	t.Cleanup(server.Close)
	return ClientCredentials{
		URL: server.URL, CASetting: "--ca", Client: func() (string, string) { return "me", "hunter2" },
		Transport: func() *http.Transport { return &http.Transport{} },
	}.Fetch()(t.Context())
}

func responding(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = w.Write([]byte(body))
	}
}

func jwt(claims string) string {
	return "e30." + base64.RawURLEncoding.EncodeToString([]byte(claims)) + ".c2ln"
}

func TestTheExpiryOfAToken(t *testing.T) {
	exp := time.Now().Add(time.Hour).Unix()
	claiming := jwt(fmt.Sprintf(`{"exp":%d.5}`, exp))
	for body, life := range map[string]time.Duration{
		`{"access_token":"opaque","expires_in":300}`:              300 * time.Second,
		`{"access_token":"opaque","expires_in":39.75}`:            39 * time.Second,
		`{"access_token":"opaque","expires_in":"39.75"}`:          39 * time.Second,
		`{"access_token":"opaque"}`:                               time.Minute,
		`{"access_token":"` + claiming + `"}`:                     0,
		`{"access_token":"` + claiming + `","expires_in":999999}`: 0,
	} {
		before := time.Now()
		token, err := fetchFrom(t, httptest.NewServer(responding(http.StatusOK, body)))
		require.NoError(t, err, body)
		if life == 0 {
			require.Equal(t, exp, token.Expiry.Unix(), body)
		} else {
			require.WithinRange(t, token.Expiry, before.Add(life), time.Now().Add(life), body)
		}
	}
}

func TestAFailedRequestNamesTheFixAndNoSecret(t *testing.T) {
	_, err := fetchFrom(t, httptest.NewServer(responding(http.StatusUnauthorized, `{"error":"invalid_client","error_description":"not hunter2"}`)))
	require.EqualError(t, err, `HTTP 401 "invalid_client not [redacted]"; check the client ID, the client secret, the scopes and the audience`)
	_, err = fetchFrom(t, httptest.NewServer(responding(http.StatusBadGateway, "client_secret=hunter2")))
	require.ErrorContains(t, err, "HTTP 502")
	require.NotContains(t, err.Error(), "hunter2")
	_, err = fetchFrom(t, httptest.NewTLSServer(http.NotFoundHandler()))
	require.ErrorContains(t, err, "set --ca to the CA certificate of the token endpoint")
}

func FuzzExpiryClaim(f *testing.F) {
	f.Add(`{"exp":1.7e9}`)
	f.Add(`{"exp":1e300}`)
	f.Fuzz(func(t *testing.T, claims string) {
		for _, token := range []string{claims, jwt(claims)} {
			if expiry, ok := expiryClaim(token); ok {
				require.WithinRange(t, expiry, time.Unix(0, 0), time.Unix(1<<32, 0))
			}
		}
	})
}
