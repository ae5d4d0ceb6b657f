//go:build e2e

package service_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
	"deliverystat/e2e/scenario"
)

// In each case, one record says that something has left the table, but not that it is the delivery "gone". A tombstone
// has that key, but cannot pass the filter by table.
func TestADeleteThatNamesNoDeliveryWarnsUntilItIsRepaired(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t) // some warnings about deletes take a minute
	for _, tt := range []struct{ reason, id, change string }{
		{"table_truncated", "gone", `"op":"t"`},
		{"delete_without_id", "gone", `"op":"d","before":{"serial":1,"delivery_id":"","status":"CREATED","updated_at":0}`},
		{"delete_as_tombstone", "gone", ""},
		{"id_changed", "kept", `"op":"u","before":{"delivery_id":"gone","status":"CREATED"},"after":{"delivery_id":"kept","status":"CREATED"}`},
	} {
		t.Run(tt.reason, func(t *testing.T) {
			t.Parallel()
			scenario.OnSourceAndInput(t, func(t *testing.T, f *scenario.Feed) {
				t.Helper()
				send := func(id string, ago time.Duration, change string) {
					r := kafka.Record{Topic: f.ProducerTopic, Partition: kafka.JavaPartition([]byte(id), scenario.Partitions), Key: []byte(id)}
					if change != "" {
						r.Value = fmt.Appendf(nil, `{%s,"source":{"table":"deliveries","ts_ms":%d}}`, change, f.Now.Add(-ago).UnixMilli())
					}
					f.Produce(r)
				}
				insert := func(id string) {
					send(id, time.Hour, fmt.Sprintf(`"op":"c","after":{"delivery_id":%q,"status":"CREATED"}`, id))
				}
				insert("kept")
				insert("deleted")
				send("deleted", 50*time.Minute, `"op":"d","before":{"delivery_id":"deleted"}`)
				send("deleted", 0, "")
				insert("gone")
				f.StartWith("event: {delivery_id: delivery_id, status: status, occurred_at: [$commit, updated_at], deleted: remove, only: {source.table: [deliveries]}}")
				f.Expect()
				live := scenario.View{Query: "", Path: "[live]"}
				f.RequireView(live, "[2]")

				send(tt.id, 30*time.Minute, tt.change)
				if tt.reason != "id_changed" || f.SourceName == "" { // a source removes the former ID
					warning := f.Expect(replica.Warning{Type: "events_lost", Source: f.SourceName, Reason: tt.reason, Count: 1})[0]
					f.RequireView(live, "[2]")
					export := filepath.Join(f.Dir, "export.csv")
					require.NoError(t, os.WriteFile(export, []byte("delivery_id,status,updated_at\nkept,CREATED,"+f.Ago(time.Hour)+"\n"), 0o600))
					printed := regexp.MustCompile(`deliverystat (reconcile FILE(?: --[\w=-]+)+)`).FindStringSubmatch(warning.Detail)
					require.NotNil(t, printed, warning.Detail)
					f.FollowRepair(strings.Fields(strings.Replace(printed[1], "FILE", export, 1)))
					f.AcknowledgeAsPrinted(&warning)
				}

				f.Expect()
				f.RequireView(live, "[1]")
			})
		})
	}
}
