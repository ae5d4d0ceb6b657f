package serve_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/internal/clitest"
	"deliverystat/codecs"
	"deliverystat/internal/testtier"
)

// Zeros would look like a day without overdue deliveries.
func TestAnOlderTableRefusesPromisesUntilItIsUpgraded(t *testing.T) {
	testtier.Slow(t)
	promised := func(id string) clitest.Record {
		e := clitest.Event(id, "CREATED", time.Hour)
		e.Value = strings.TrimSuffix(e.Value, "}") + `,"promised_by":"` + time.Now().Add(-time.Minute).Format(time.RFC3339) + `"}`
		return e
	}
	s := clitest.ServeAt(t, clitest.TableOfVersion(t, codecs.Rules3, 1), "1")
	clitest.Send(t, s.Address, promised("before"))
	s.Await(t, `"CREATED":1`)
	for _, path := range []string{"/v1/counts?promises=true", "/v1/deliveries?overdue=true", "/v1/deliveries?at_risk=true"} {
		code, body := clitest.Get(t, "http://"+s.HTTP+path)
		require.Equal(t, http.StatusConflict, code, body)
		require.Equal(t, "/problems/promises-unavailable", gjson.Get(body, "type").Str)
		require.Contains(t, gjson.Get(body, "detail").Str, "--accept-new-meaning")
	}
	require.Zero(t, s.Stop().Code)

	s = clitest.ServeAt(t, s.Address, "1", "--accept-new-meaning")
	overdue := func(want string) {
		clitest.Eventually(t, "overdue deliveries: "+want, func() (string, bool) {
			_, body := clitest.Get(t, "http://"+s.HTTP+"/v1/counts?promises=true")
			return body, gjson.Get(body, "promises.overdue").Raw == want
		})
	}
	overdue("0")
	clitest.Send(t, s.Address, promised("after"))
	overdue("1")
}
