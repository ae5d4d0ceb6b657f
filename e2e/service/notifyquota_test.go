//go:build e2e

package service_test

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/notifications"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// incompressible returns a random text.
func incompressible(length int) string {
	var text strings.Builder
	for text.Len() < length {
		text.WriteString(rand.Text())
	}
	return text.String()[:length]
}

func TestNotificationsAdvanceUnderAWriteQuota(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ deliveries, idLength, valueLength int }{
		"many":  {2500, 36, 1},
		"large": {800, 128, 128},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.AllowLongWaits(t)
			n := scenario.NewNotifying(scenario.NewFeed(t, false))
			var records []kafka.Record
			for range c.deliveries {
				var members strings.Builder
				for _, field := range []string{"order_id", "store_id", "region", "service"} {
					fmt.Fprintf(&members, ",%q:%q", field, incompressible(c.valueLength))
				}
				records = append(records, n.Event(incompressible(c.idLength), "CREATED", n.Now, members.String()))
			}
			n.Produce(records...)
			instance := "notify-quota-" + name // a quota applies to a client ID on the whole shared broker
			n.Replicas = []*replica.Replica{n.Serve(instance, n.ServeFlags...)}
			n.StartHeartbeats()
			n.AwaitRound()
			n.Traffic = nil
			require.NoError(t, n.Client.SetWriteQuota(t.Context(), "deliverystat-"+instance, 16<<10))
			began := time.Now()

			n.MustRun([]string{"rules", "set", "stuck-after", "CREATED=1s"})

			n.AwaitRecords(notifications.Raised, c.deliveries)
			require.Len(t, n.Log.All, c.deliveries)
			t.Logf("%d records of %d bytes in %v", c.deliveries, len(n.Log.All[0].Value), time.Since(began))
		})
	}
}
