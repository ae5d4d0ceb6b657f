package demo_test

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func TestTheDemoAgreesWithItsDatabase(t *testing.T) {
	testtier.Slow(t)
	address, began := clitest.FreeAddress(t), time.Now().Truncate(time.Second)

	_, stop := clitest.Background(t, "demo", "--http-address="+address, "--admin-address="+clitest.FreeAddress(t))

	var response struct {
		AsOf struct {
			ComparedAt time.Time `json:"compared_at"`
			Comparison struct {
				Differences int
				Overdue     bool
			}
		} `json:"as_of"`
	}
	clitest.Eventually(t, "a comparison is recorded", func() (string, bool) {
		code, body := clitest.Get(t, "http://"+address+"/v1/counts")
		if code == http.StatusOK {
			require.NoError(t, json.Unmarshal([]byte(body), &response))
		}
		return body, !response.AsOf.ComparedAt.IsZero()
	})
	require.WithinRange(t, response.AsOf.ComparedAt, began, time.Now())
	require.Zero(t, response.AsOf.Comparison.Differences)
	require.False(t, response.AsOf.Comparison.Overdue)
	got := stop()
	require.Zero(t, got.Code)
	require.Empty(t, got.Stderr)
}
