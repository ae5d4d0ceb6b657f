package verify_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/operate/verify"
	"deliverystat/operations/exit"
)

// replica responds to requests without a network.
type replica func(http.ResponseWriter, *http.Request)

// RoundTrip implements http.RoundTripper.
func (r replica) RoundTrip(request *http.Request) (*http.Response, error) {
	toAudit := httptest.NewRecorder()
	r(toAudit, request)
	return toAudit.Result(), nil
}

// Only a completed comparison can find a difference: a rejected request has another exit code than wrong
// counts.
func TestAFailedRequestIsNotAMismatch(t *testing.T) {
	for status, code := range map[int]int{
		http.StatusServiceUnavailable:  exit.Unreachable,
		http.StatusUnauthorized:        exit.Usage,
		http.StatusForbidden:           exit.Usage,
		http.StatusInternalServerError: exit.CheckFailed,
	} {
		t.Run(http.StatusText(status), func(t *testing.T) {
			ctx, timeIsUp := context.WithCancel(t.Context())
			defer timeIsUp()
			asked := 0
			client := &http.Client{Transport: replica(func(w http.ResponseWriter, _ *http.Request) {
				if asked++; asked == 2 {
					timeIsUp()
				}
				w.WriteHeader(status)
			})}

			_, err := (&verify.API{URL: "http://replica", Client: client}).Counts(ctx, "")

			require.ErrorContains(t, err, http.StatusText(status))
			require.Equal(t, code, exit.Code(err))
		})
	}
}
