package backfill_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

func TestImportIntoANewDeployment(t *testing.T) {
	testtier.Slow(t)
	address := kafkatest.StartBroker(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=3", "--replication-factor=1").Code)
	file := clitest.ExportHeader + clitest.ExportRow("a", "DELIVERED", time.Hour) + clitest.ExportRow("a", "CREATED", 2*time.Hour) + clitest.ExportRow("b", "ASSIGNED", 5*clitest.Day) +
		clitest.ExportRow("c", "CREATED", 20*clitest.Day) + clitest.ExportRow("c", "PICKED_UP", time.Minute)

	got := clitest.InvokeWithInput(t, file+"d,CREATED,soon\n", "import", "-", broker)
	require.Equal(t, 2, got.Code)
	require.Contains(t, got.Stderr, "line 7: ")
	got = clitest.InvokeWithInput(t, file+clitest.ExportRow("never", "CREATED", time.Hour), "import", "-", broker, "--dry-run")
	require.Contains(t, got.Stdout, "6 would be published")
	for range 2 {
		got = clitest.InvokeWithInput(t, file, "import", "-", broker)
		require.Equal(t, 0, got.Code, got.Stderr)
		require.Contains(t, got.Stdout, "5 rows\n  5 published; deliverystat serve will count them\n  0 late")
		require.Contains(t, got.Stdout, "3 deliveries: 2 live, 1 closed, 0 abandoned\n")
	}

	s := clitest.ServeAt(t, address, "3")
	s.AwaitCounts(t, map[string]int{"ASSIGNED": 1, "PICKED_UP": 1, "DELIVERED": 1})
	_, body := clitest.Get(t, "http://"+s.HTTP+"/v1/deliveries/a")
	require.NotContains(t, body, "correction", "imported events are the user's own")
}

func TestImportIntoATableWithoutEndingsAccountsForLateAndAbandonedRows(t *testing.T) {
	testtier.Slow(t)
	s := clitest.ServeFor(t, "1", clitest.NoEndings)
	clitest.Send(t, s.Address, clitest.OldEvent("ended", "DELIVERED", 2*clitest.Day), clitest.Event("now", "CREATED", time.Minute))
	file := clitest.ExportHeader + clitest.ExportRow("ended", "PICKED_UP", 3*clitest.Day) + clitest.ExportRow("open", "ASSIGNED", 5*clitest.Day) + clitest.ExportRow("ancient", "ASSIGNED", 10*clitest.Day) +
		clitest.ExportRow("fresh", "CREATED", time.Hour)

	got := clitest.InvokeWithInput(t, file, "import", "-", s.Broker)

	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stdout, "4 rows\n  1 published and counted\n  3 late, not published\n")
	require.Contains(t, got.Stdout, "deliverystat reconcile --apply --as-of=now")
	require.Contains(t, got.Stdout, "\nline 3: open at ")
	s.AwaitCounts(t, map[string]int{"CREATED": 2})
	require.Empty(t, s.DeadLetters(t), "late rows are not sent to be rejected")

	// With the complete history, the ended delivery is not revived, in whatever order its rows are.
	got = clitest.InvokeWithInput(t, clitest.ExportHeader+clitest.ExportRow("ended", "DELIVERED", 2*clitest.Day)+file[len(clitest.ExportHeader):], "import", "-", s.Broker, "--accept-late")
	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stdout, "4 deliveries: 2 live, 1 closed, 1 abandoned\n")
	require.Contains(t, got.Stdout, "\nline 5: ancient at ")
	s.AwaitCounts(t, map[string]int{"CREATED": 2, "ASSIGNED": 1})

	// The way that the report names keeps it.
	export := clitest.ExportHeader + clitest.ExportRow("open", "ASSIGNED", 5*clitest.Day) + clitest.ExportRow("ancient", "ASSIGNED", 10*clitest.Day)
	require.Contains(t, s.Reconcile(t, export, "--apply", "--as-of=now").Stdout, "1 corrected")
	s.AwaitCounts(t, map[string]int{"CREATED": 2, "ASSIGNED": 2})
}

func TestAnImportCanBeRepeatedAfterTheFirstDay(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	history := []struct {
		id, status string
		ago        time.Duration
	}{
		{"expired", "CREATED", 41 * clitest.Day},
		{"expired", "DELIVERED", 40 * clitest.Day},
		{"long", "CREATED", 35 * clitest.Day},
		{"ended", "CREATED", 6 * clitest.Day},
		{"ended", "DELIVERED", 5 * clitest.Day},
		{"long", "PICKED_UP", 4 * clitest.Day},
	}
	file := clitest.ExportHeader
	for _, h := range history { // as an import of three days ago has left them
		e := clitest.Event(h.id, h.status, h.ago)
		e.Ago = 3 * clitest.Day
		clitest.Send(t, s.Address, e)
		file += fmt.Sprintf("%s,%s,%s\n", h.id, h.status, gjson.Get(e.Value, "occurred_at"))
	}
	s.EvictUntilToday(t, "ended")

	predicted := clitest.InvokeWithInput(t, file, "import", "-", s.Broker, "--dry-run")
	got := clitest.InvokeWithInput(t, file, "import", "-", s.Broker)

	require.Zero(t, got.Code, got.Stdout+got.Stderr)
	require.Contains(t, got.Stdout, "6 rows\n  4 published and counted\n  0 late")
	require.Contains(t, got.Stdout, "\n  2 of deliveries that ended longer ago than the table remembers, not published")
	require.Contains(t, got.Stdout, "\n2 deliveries: 1 live, 1 closed, 0 abandoned\n")
	require.Equal(t, clitest.Outcome{Stdout: strings.Replace(got.Stdout, "published and counted", "would be published", 1)}, predicted)
	s.AwaitCounts(t, map[string]int{"CREATED": 1, "PICKED_UP": 1})

	// Without the final event, the file revives nothing. Only a live delivery beyond the reach is late.
	got = clitest.InvokeWithInput(t, clitest.ExportHeader+clitest.ExportRow("ended", "PICKED_UP", 5*clitest.Day+time.Hour)+clitest.ExportRow("open", "ASSIGNED", 5*clitest.Day)+clitest.ExportRow("expired", "PICKED_UP", 41*clitest.Day), "import", "-", s.Broker)
	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stdout, "3 rows\n  2 published and counted\n  1 late, not published\n")
	require.Contains(t, got.Stdout, "\n2 deliveries: 1 live, 1 closed, 0 abandoned\n")
	require.Contains(t, got.Stdout, "\nline 4: expired at ")
	s.AwaitCounts(t, map[string]int{"CREATED": 1, "PICKED_UP": 1, "ASSIGNED": 1})
	require.Empty(t, s.DeadLetters(t))
	require.Empty(t, s.AcceptedLate(t))
}

func TestImportLeavesOutADeliveryThatEndsAsRemoved(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	history := "delivery_id,status,occurred_at,removed\n" + clitest.WithFields(clitest.ExportRow("a", "CREATED", time.Hour), "f") + clitest.WithFields(clitest.ExportRow("a", "CREATED", time.Minute), "t") +
		clitest.WithFields(clitest.ExportRow("b", "ASSIGNED", time.Hour), "f")

	got := clitest.InvokeWithInput(t, history, "import", "-", s.Broker)

	require.Contains(t, got.Stdout, "2 marked as removed")
	s.AwaitCounts(t, map[string]int{"ASSIGNED": 1})
}

func TestAnImportedClosingIsOrderedByItsReport(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	profile := "--profile=" + clitest.ProfileWithEvent(t, "closed_at: done")
	s := clitest.ServeAt(t, kafkatest.StartBroker(t), "1", profile)
	ago := func(d time.Duration) string { return time.Now().Add(-d).UTC().Format(time.RFC3339) }
	file := "delivery_id,status,occurred_at,done\n" +
		"a,DELIVERING," + ago(2*time.Hour) + ",\n" +
		"a,DELIVERED," + ago(time.Hour) + "," + ago(3*time.Hour) + "\n"

	got := clitest.InvokeWithInput(t, file, "import", "-", s.Broker, profile)

	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "0 live, 1 closed")
	s.AwaitCounts(t, map[string]int{"DELIVERED": 1})
}

func TestAnImportInAWrongZoneIsRefused(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	file := "delivery_id,status,occurred_at,city\n"
	for i := range 12 {
		id, age := fmt.Sprint("D-", i), time.Duration(i+1)*time.Hour
		clitest.Send(t, s.Address, clitest.Event(id, "PICKED_UP", age))
		file += fmt.Sprintf("%s,PICKED_UP,%s,seoul\n", id, time.Now().Add(-age).UTC().Format(time.DateTime))
	}
	s.AwaitCounts(t, map[string]int{"PICKED_UP": 12})

	got := clitest.InvokeWithInput(t, file, "import", "-", s.Broker, "--zone=Asia/Seoul")

	require.Equal(t, 2, got.Code)
	require.Contains(t, got.Stderr, "the times of 12 rows differ from those of their events by -9h0m0s")
	require.Equal(t, 0, clitest.InvokeWithInput(t, file, "import", "-", s.Broker, "--zone=Asia/Seoul", "--override=zone", "--dry-run").Code)
	got = clitest.InvokeWithInput(t, file, "import", "-", s.Broker, "--zone=UTC")
	require.Equal(t, 0, got.Code, got.Stderr)
	require.Contains(t, got.Stdout+got.Stderr, `the columns ["city"] are not imported`)
}
