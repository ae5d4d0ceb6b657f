package reread_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func TestRereadEndsTheWarningOfUnreadableClosingTimes(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const paths = "{delivery_id: parcel, status: state, occurred_at: at, promised_by: due, closed_at: arrived"
	s, now := newShop(t, 1, paths+"}"), time.Now().UTC()
	var reports []clitest.Record
	for i := range 40 {
		reports = append(reports, clitest.Record{Key: fmt.Sprint(i), Value: fmt.Sprintf(`{"parcel":%d,"state":"DELIVERED","at":%q,"due":%q,"arrived":%q}`,
			i, now.Format(time.RFC3339), now.Add(-time.Hour).Format(time.RFC3339), now.Add(-2*time.Hour).Format(time.DateTime))})
	}
	clitest.SendTo(t, s.Address, "orders", reports...)
	requirePromises := func(want string) {
		clitest.Eventually(t, "the promises are "+want, func() (string, bool) {
			_, body := clitest.Get(t, "http://"+s.HTTP+"/v1/counts?promises=true")
			return body, gjson.Get(body, "promises.[on_time,late]").Raw == want
		})
	}
	requirePromises("[0,40]")
	var warning gjson.Result
	// The promises come from the first stage, and the warning from the second.
	clitest.Eventually(t, "the warning counts all closing times", func() (string, bool) {
		warning = s.awaitState(0, 0, "field_missing/unreadable").Get("warnings.0")
		return warning.Raw, warning.Get("[field,count]").Raw == `["closed_at",40]`
	})
	require.Contains(t, warning.Get("detail").String(), "may count as late: it has no time zone")

	s.restart(func() { s.setProfile(paths + ", zone: UTC}") })
	got := s.reread()

	require.Zero(t, got.Code, got.Stderr)
	requirePromises("[40,0]")
	s.awaitState(0, 0)
}
