//go:build chaos

package chaos_test

import (
	"fmt"
	"maps"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting/referencemodel"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/notifications"
)

// All event times are more than a minute before the start of the replicas. So a live delivery is stuck exactly while
// it has this status, and every round has something to raise and to clear. One status keeps their number low.
const stuckStatus = "PICKED_UP"

var notifyFlags = []string{"--notify", "--notify-delay=0s", "--stuck-after=" + stuckStatus + "=1s"}

// notifications reads their topic, which must be valid.
func (r *rig) notifications() *notifications.Log {
	r.T.Helper()
	log, err := notifications.Read(r.T.Context(), r.Client, prefix+"delivery-notifications")
	require.NoError(r.T, err)
	return log
}

// awaitCleared waits until notifications were raised and cleared, which one long fault may have prevented so far.
func (r *rig) awaitCleared() {
	r.T.Helper()
	harness.Eventually(r.T, "a notification is cleared", func() (string, bool) {
		log := r.notifications()
		return fmt.Sprint(len(log.All), " records"), len(log.All) > len(log.Open)
	})
}

// requireNotifications requires a valid log, whose open notifications become the stuck deliveries of the models.
func (r *rig) requireNotifications(models []*referencemodel.Model) {
	r.T.Helper()
	stuck := map[notifications.Key]bool{}
	for _, reference := range models {
		for id, delivery := range reference.Rows() {
			if !delivery.Closed && r.rules.Lifecycle.Name(delivery.Status) == stuckStatus {
				stuck[notifications.Key{DeliveryID: id, Kind: "stuck"}] = true
			}
		}
	}
	require.NotEmpty(r.T, stuck)
	var log *notifications.Log
	harness.Eventually(r.T, "the open notifications are the stuck deliveries", func() (string, bool) {
		log = r.notifications()
		missing, surplus := maps.Clone(stuck), []string{}
		for key := range log.Open {
			if delete(missing, key); !stuck[key] {
				surplus = append(surplus, key.DeliveryID)
			}
		}
		return fmt.Sprintf("not raised: %v, not cleared: %v", missing, surplus), len(missing)+len(surplus) == 0
	})
	r.requireNoFalseClearing(log)
	cleared := len(log.Deliveries(notifications.Cleared))
	r.T.Logf("%d notifications raised, %d cleared, %d open", len(log.All)-cleared, cleared, len(log.Open))
}

// requireNoFalseClearing requires that a stay in the status is raised only once. A writer that judges by an older
// or incomplete table keeps the alternation, but clears and then raises the same stay again.
func (r *rig) requireNoFalseClearing(log *notifications.Log) {
	r.T.Helper()
	type stay struct {
		deliveryID string
		due        time.Time
	}
	ended := map[stay][]byte{}
	for _, n := range log.All {
		its := stay{n.DeliveryID, n.DueAt}
		if n.State == notifications.Raised {
			require.Nil(r.T, ended[its], "raised again: %s\nafter: %s", n.Value, ended[its])
			continue
		}
		require.Contains(r.T, []string{"status_changed", "closed", "abandoned", "removed"}, n.Reason, "%s", n.Value)
		if n.Reason != "abandoned" { // a later event continues the stay
			ended[its] = n.Value
		}
	}
}
