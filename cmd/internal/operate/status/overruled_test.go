package status_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func TestOverruledStatusesAreNamedWithTheirNumbers(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	var events, ratings []clitest.Record
	for i := range 6 {
		id := fmt.Sprint("D-", i)
		closing, rating := clitest.OldEvent(id, "DELIVERED", 3*time.Hour), clitest.OldEvent(id, "RATED", 2*time.Hour)
		if ratings = append(ratings, rating); i == 0 {
			events = append(events, rating, closing)
		} else {
			events = append(events, closing, rating, rating)
		}
	}
	events = append(events, clitest.OldEvent("D-1", "ON_HOLD", 4*time.Hour), clitest.OldEvent("D-2", "<b>5 stars", time.Hour))
	d, stop := install(t, events)
	await := func(want string) {
		clitest.Eventually(t, "the overruled statuses are "+want, func() (string, bool) {
			got := fmt.Sprint(d.statusMember("overruled_statuses.#.name").Array(), d.statusMember("overruled_statuses.#.events").Array())
			return got, got == want
		})
		d.awaitLive(0)
	}
	await("[RATED <b>5 stars] [6 1]")

	require.Zero(t, stop().Code)
	d.serve()
	for _, r := range ratings { // a repeat with a further value changes its row
		r.Value = strings.Replace(r.Value, "{", `{"deliverystat_attr_stars":"5",`, 1)
		clitest.SendTo(t, d.broker, d.source, r)
	}
	clitest.SendTo(t, d.broker, d.source, clitest.OldEvent("D-3", "RATED", time.Hour), clitest.OldEvent("D-3", "TIPPED", time.Minute))
	await("[RATED <b>5 stars TIPPED] [7 1 1]")
	got := d.invoke("status")
	require.Equal(t, "All is well.", firstLine(got))
	require.Regexp(t, `Overruled +unlisted statuses after an outcome: 7 "RATED", 1 "<b>5 stars", 1 "TIPPED"\n`, got.Stdout)
	require.Empty(t, d.statusMember("unknown_statuses").Array())
}
