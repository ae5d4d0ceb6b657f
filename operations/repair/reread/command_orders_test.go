package reread_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// Each order of three records is a delivery of its own: once as it is, and once with a duplicate of each record.
func TestVerifyAndRereadAgreeWithDeletesAndCorrectionsInEveryOrder(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	start := time.Now().Add(-time.Hour).UTC().Truncate(time.Second)
	at := func(minute int) time.Time { return start.Add(time.Duration(minute) * time.Minute) }
	text := func(minute int) string { return at(minute).Format(time.RFC3339) }
	row := func(status string, minute int, marked bool) string {
		return fmt.Sprintf(`{"id":"$ID","status":%q,"at":%q,"gone":%t}`, status, text(minute), marked)
	}
	change := func(op, before, after string, minute, position int) string {
		return fmt.Sprintf(`{"op":%q,"before":%s,"after":%s,"source":{"connector":"postgresql","ts_ms":%d,"lsn":%d}}`,
			op, before, after, at(minute).UnixMilli(), position)
	}
	softDeletedAfter := func(kind, status, more string) [3]string {
		correction := fmt.Sprintf(`{"deliverystat_correction":{"kind":%q,"by":"desk","reason":"test","as_of":%q%s},`+
			`"delivery_id":"$ID","status":%q,"occurred_at":%q}`, kind, text(11), more, status, text(10))
		return [3]string{row("PICKED_UP", 0, false), correction, row("PICKED_UP", 0, true)}
	}
	var records []clitest.Record
	for name, values := range map[string][3]string{
		"removed":    softDeletedAfter("remove", "PICKED_UP", ""),
		"kept-alive": softDeletedAfter("reconcile", "PICKED_UP", `,"last_event_at":"`+text(0)+`"`),
		"closed":     softDeletedAfter("close", "RETURNED", ""),
		"reopened":   {row("FAILED", 10, false), row("ASSIGNED", 20, false), row("ASSIGNED", 20, true)},
		"moved": {
			change("d", row("CREATED", 0, false), "null", 10, 1),
			change("c", "null", row("PICKED_UP", 10, false), 10, 2),
			change("u", "null", row("DELIVERING", 20, false), 20, 3),
		},
	} {
		for _, order := range []string{"012", "021", "102", "120", "201", "210"} {
			for _, duplicate := range []string{"", "0", "1", "2"} {
				id := name + order + duplicate
				for _, digit := range order + duplicate {
					records = append(records, clitest.Record{Key: id, Value: strings.ReplaceAll(values[digit-'0'], "$ID", id)})
				}
			}
		}
	}
	profile := filepath.Join(t.TempDir(), "table.yaml")
	clitest.WriteFile(t, profile, "name: table\nfinal: [CANCELLED]\n"+
		"event: {delivery_id: id, status: status, occurred_at: [$commit, at], deleted: CANCELLED, removed: {gone: [true]}}")
	flags := []string{"--profile=" + profile, "--sources=orders"}
	address := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, address, "orders", 3, nil)
	clitest.SendTo(t, address, "orders", records...)

	s := &shop{t: t, flags: flags, Served: clitest.ServeAt(t, address, "2", flags...)}

	s.awaitState(24, 0)
	s.AwaitCounts(t, map[string]int{"DELIVERING": 24, "RETURNED": 24})
	s.RequireVerified(t, flags...)
	require.Contains(t, s.reread().Stdout, "corrected 0 deliveries.")
}
