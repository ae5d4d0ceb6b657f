package scenario

import (
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// Pairs of a wrong and a right profile, and the members of an event whose region depends on the profile.
const (
	RegionFromDepot = "event: {region: depot}"
	RegionFromTo    = "event: {region: to}"
	NorthToSouth    = `,"depot":"north","to":"south"`
	IDFromOrder     = "event: {delivery_id: [order, delivery_id], status: status, occurred_at: occurred_at}"
	IDFromParcel    = "event: {delivery_id: delivery_id, status: status, occurred_at: occurred_at}"
	HubIsTerminal   = "lifecycle: [{name: CREATED}, {name: AT_HUB, terminal: true}, {name: DELIVERED, terminal: true}]"
	HubIsLive       = "lifecycle: [{name: CREATED}, {name: AT_HUB}, {name: DELIVERED, terminal: true}]"
)

// The first profile reads the region of all parcels from the wrong field, and the ID of those that name an order.
const (
	WrongIDAndRegion = "event: {delivery_id: [order, delivery_id], status: status, occurred_at: occurred_at, region: depot}"
	RightIDAndRegion = "event: {delivery_id: delivery_id, status: status, occurred_at: occurred_at, region: to}"
)

// StatusesByRegion selects the counts of CREATED and PICKED_UP in each region that has live deliveries.
var StatusesByRegion = View{"by=region", "groups.#(live>0)#.[region,counts.CREATED,counts.PICKED_UP]"}

// SendMisread sends enough parcels that publishing their replacements outlasts the reaction of a test.
func (c *Correcting) SendMisread() {
	c.Send("P", 40_000, "CREATED", time.Hour, NorthToSouth)
	c.Send("ordered", 20_000, "CREATED", time.Hour, NorthToSouth+`,"order":"O-#"`)
	c.RequireView(StatusesByRegion, `[["north",60000,0]]`)
}

// LaunchUntilItPublishes returns when the command has begun to write replacements. others returns an upper bound
// of the offsets that other writers have used in the input.
func (c *Correcting) LaunchUntilItPublishes(command []string, others func() int64) harness.BackgroundCommand {
	c.T.Helper()
	written := func() int64 {
		ends, err := c.Client.Ends(c.T.Context(), c.Events(), kafka.Uncommitted)
		require.NoError(c.T, err)
		return ends[0] + ends[1]
	}
	othersBefore, before := others(), written()
	r := c.Launch(command)
	harness.Wait{Interval: harness.ShortestInterval}.Until(c.T, "reread publishes", func() (string, bool) {
		require.True(c.T, r.Running(), r.Output())
		return r.Output(), written()-before > 1000+others()-othersBefore
	})
	return r
}
