package main

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/codecs"
)

// Zeros would look like a day without overdue deliveries.
func TestAnOlderTableRefusesPromisesUntilItIsUpgraded(t *testing.T) {
	promised := func(id string) sent {
		e := event(id, "CREATED", time.Hour)
		e.value = strings.TrimSuffix(e.value, "}") + `,"promised_by":"` + time.Now().Add(-time.Minute).Format(time.RFC3339) + `"}`
		return e
	}
	s := serveAt(t, tableOfVersion(t, codecs.Rules3, 1), "1")
	send(t, s.address, promised("before"))
	s.await(t, `"CREATED":1`)
	for _, path := range []string{"/v1/counts?promises=true", "/v1/deliveries?overdue=true", "/v1/deliveries?at_risk=true"} {
		code, body := get(t, "http://"+s.http+path)
		require.Equal(t, http.StatusConflict, code, body)
		require.Equal(t, "/problems/promises-unavailable", gjson.Get(body, "type").Str)
		require.Contains(t, gjson.Get(body, "detail").Str, "--accept-new-meaning")
	}
	require.Zero(t, s.stop().code)

	s = serveAt(t, s.address, "1", "--accept-new-meaning")
	overdue := func(want string) {
		eventually(t, "overdue deliveries: "+want, func() (string, bool) {
			_, body := get(t, "http://"+s.http+"/v1/counts?promises=true")
			return body, gjson.Get(body, "promises.overdue").Raw == want
		})
	}
	overdue("0")
	send(t, s.address, promised("after"))
	overdue("1")
}
