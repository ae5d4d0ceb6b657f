package schemas_test

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sr"

	"deliverystat/codecs/schemas"
	"deliverystat/kafka"
	"deliverystat/model"
)

// startingRegistry is down at first, and then responds as Karapace 6.2 does while it reads its topic. It has the schema 7.
type startingRegistry struct {
	upAt, readyAt time.Time
	hasHealth     bool
	behindProxy   bool         // which responds while the registry is down
	forbidden     atomic.Int64 // the requests for the schema 9
}

func (s *startingRegistry) RoundTrip(r *http.Request) (*http.Response, error) {
	down := time.Now().Before(s.upAt)
	if down && !s.behindProxy {
		return nil, io.ErrUnexpectedEOF
	}
	w, ready := httptest.NewRecorder(), !time.Now().Before(s.readyAt)
	switch {
	case down:
		w.WriteHeader(http.StatusBadGateway)
	case r.URL.Path == "/_health" && s.hasHealth:
		_, _ = fmt.Fprintf(w, `{"status":{"schema_registry_ready":%t},"healthy":true}`, ready)
	case strings.HasSuffix(r.URL.Path, "/7") && ready:
		_, _ = fmt.Fprint(w, `{"schema":"\"string\""}`)
	case strings.HasSuffix(r.URL.Path, "/9"):
		s.forbidden.Add(1)
		w.WriteHeader(http.StatusForbidden)
	default:
		w.WriteHeader(http.StatusNotFound)
		_, _ = fmt.Fprint(w, `{"error_code":40403,"message":"Schema not found"}`)
	}
	return w.Result(), nil
}

func TestAStartingRegistryCausesNoRejection(t *testing.T) {
	for name, c := range map[string]struct {
		down, starting time.Duration
		hasHealth      bool
		behindProxy    bool
		id             int
		want           model.Reason
		waits          time.Duration // at most
	}{
		"after an outage":                   {down: time.Hour, starting: 50 * time.Second, id: 7, waits: time.Hour + time.Minute},
		"after an outage behind a proxy":    {down: time.Hour, starting: 50 * time.Second, behindProxy: true, id: 7, waits: time.Hour + time.Minute},
		"without a failed request":          {starting: 10 * time.Minute, hasHealth: true, id: 7, waits: 11 * time.Minute},
		"an unknown schema after an outage": {down: time.Hour, id: 8, want: model.UnknownSchema, waits: time.Hour + 2*time.Minute},
		"an unknown schema otherwise":       {hasHealth: true, id: 8, want: model.UnknownSchema},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				r := registryBehind(t, &startingRegistry{
					upAt: began.Add(c.down), readyAt: began.Add(c.down + c.starting), hasHealth: c.hasHealth, behindProxy: c.behindProxy,
				})

				_, _, reason, detail := open(t, r, nil, frame(c.id, []byte{2, 'x'}))

				require.Equal(t, c.want, reason, detail)
				require.LessOrEqual(t, time.Since(began), c.waits)
			})
		})
	}
}

func TestARefusalOfOneSchemaKeepsNoOtherRecordWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, began := &startingRegistry{}, time.Now()
		r := registryBehind(t, server)
		go r.Missing(&kafka.Record{Topic: "orders", Value: frame(9, nil)})(t.Context())
		synctest.Wait()
		require.Positive(t, server.forbidden.Load())

		_, _, reason, _ := open(t, r, nil, frame(8, []byte{2, 'x'}))

		require.Equal(t, model.UnknownSchema, reason)
		require.Zero(t, time.Since(began))
	})
}

func registryBehind(t *testing.T, server http.RoundTripper) *schemas.Registry {
	t.Helper()
	client, err := sr.NewClient(sr.URLs("http://127.0.0.1:1"), sr.HTTPClient(&http.Client{Transport: server}))
	require.NoError(t, err)
	return schemas.New(schemas.Options{Client: client, Logger: slog.New(slog.DiscardHandler)})
}
