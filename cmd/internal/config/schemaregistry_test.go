package config_test

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sr"

	"deliverystat/cmd/internal/config"
)

func TestTheNextRegistryAddressIsTriedAfterAServerError(t *testing.T) {
	responding := func(code int) string {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(code)
			_, _ = w.Write([]byte(`{"schema":"\"string\""}`)) // the client would notice
		}))
		t.Cleanup(server.Close)
		return server.URL
	}
	status := func(first, second int) int {
		flags := config.SchemaRegistry{SchemaRegistryURL: []string{responding(first), responding(second)}}
		client, err := flags.SchemaClient(slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		if _, err = client.SchemaByID(t.Context(), 1); err == nil {
			return http.StatusOK
		}
		var response *sr.ResponseError
		require.ErrorAs(t, err, &response)
		return response.StatusCode
	}
	for _, code := range []int{408, 429, 500, 503} {
		require.Equal(t, 200, status(code, 200))
	}
	require.Equal(t, 404, status(404, 200), "that is an answer")
	require.Equal(t, 502, status(503, 502))
}
