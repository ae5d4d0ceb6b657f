package demo_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/processors/processorstest/companytest"
)

func TestTheDemoShowsAttributesThatASavedProfileOnlyOffers(t *testing.T) {
	testtier.Slow(t)
	c := newUsersCluster(t, "parcels")
	var records []companytest.Record
	for i := range 30 {
		at, status := time.Now().Add(time.Duration(i-30)*time.Minute), []string{"créé", "collecté", "livré"}[i/12]
		records = append(records, companytest.Record{Timestamp: at, Value: fmt.Appendf(nil,
			`{"parcel_id":"P%d","awb":"A%[1]d","status":%q,"at":%q,"rider":{"id":%d,"phone":"+33100000000"},"reason":"fermé"}`,
			i%12, status, at.Format(time.RFC3339), i%3)})
	}
	c.send(records)

	out, _ := clitest.Background(t, c.args()...)

	awaitOutput(t, out, "Caught up")
	require.Equal(t, map[string]int{"COLLECTE": 6}, c.live())
	require.Equal(t, "collecté", c.get("statuses").Get(`statuses.#(name=="COLLECTE").labels.en`).Str)
	require.JSONEq(t, `{"courier":"2","reason":"fermé","tracking_number":"A11"}`, c.get("deliveries/P11").Get("@dig:attributes|0").Raw)
	saved := clitest.Invoke(t, printedCommand(t, out.String(), "profile propose")...).Stdout
	require.Contains(t, saved, "\n# attributes:\n#   courier: {path: rider.id, null_clears: true}\n")
}
