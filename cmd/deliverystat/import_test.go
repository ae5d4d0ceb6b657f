package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

func TestImportIntoANewDeployment(t *testing.T) {
	address := startBroker(t)
	broker := "--kafka-brokers=" + address
	require.Equal(t, 0, invoke(t, "topics", "create", broker, "--partitions=3", "--replication-factor=1").code)
	file := exportHeader + exported("a", "DELIVERED", time.Hour) + exported("a", "CREATED", 2*time.Hour) + exported("b", "ASSIGNED", 5*day) +
		exported("c", "CREATED", 20*day) + exported("c", "PICKED_UP", time.Minute)

	got := feed(t, file+"d,CREATED,soon\n", "import", "-", broker)
	require.Equal(t, 2, got.code)
	require.Contains(t, got.stderr, "line 7: ")
	got = feed(t, file+exported("never", "CREATED", time.Hour), "import", "-", broker, "--dry-run")
	require.Contains(t, got.stdout, "6 would be published")
	for range 2 {
		got = feed(t, file, "import", "-", broker)
		require.Equal(t, 0, got.code, got.stderr)
		require.Contains(t, got.stdout, "5 rows\n  5 published; deliverystat serve will count them\n  0 late")
		require.Contains(t, got.stdout, "3 deliveries: 2 live, 1 closed, 0 abandoned\n")
	}

	s := serveAt(t, address, "3")
	s.awaitCounts(t, map[string]int{"ASSIGNED": 1, "PICKED_UP": 1, "DELIVERED": 1})
	_, body := get(t, "http://"+s.http+"/v1/deliveries/a")
	require.NotContains(t, body, "correction", "imported events are the user's own")
}

func TestImportIntoATableWithoutEndingsAccountsForLateAndAbandonedRows(t *testing.T) {
	s := serveAt(t, tableOfVersion(t, codecs.Rules3, 1), "1")
	send(t, s.address, old("ended", "DELIVERED", 2*day), event("now", "CREATED", time.Minute))
	file := exportHeader + exported("ended", "PICKED_UP", 3*day) + exported("open", "ASSIGNED", 5*day) + exported("ancient", "ASSIGNED", 10*day) +
		exported("fresh", "CREATED", time.Hour)

	got := feed(t, file, "import", "-", s.broker)

	require.Equal(t, 1, got.code)
	require.Contains(t, got.stdout, "4 rows\n  1 published and counted\n  3 late, not published\n")
	require.Contains(t, got.stdout, "deliverystat reconcile --apply --as-of=now")
	require.Contains(t, got.stdout, "\nline 3: open at ")
	s.awaitCounts(t, map[string]int{"CREATED": 2})
	require.Empty(t, s.listed(t), "late rows are not sent to be rejected")

	// With the complete history, the ended delivery is not revived, in whatever order its rows are.
	got = feed(t, exportHeader+exported("ended", "DELIVERED", 2*day)+file[len(exportHeader):], "import", "-", s.broker, "--accept-late")
	require.Equal(t, 1, got.code)
	require.Contains(t, got.stdout, "4 deliveries: 2 live, 1 closed, 1 abandoned\n")
	require.Contains(t, got.stdout, "\nline 5: ancient at ")
	s.awaitCounts(t, map[string]int{"CREATED": 2, "ASSIGNED": 1})

	// The way that the report names keeps it.
	export := exportHeader + exported("open", "ASSIGNED", 5*day) + exported("ancient", "ASSIGNED", 10*day)
	require.Contains(t, s.reconcile(t, export, "--apply", "--as-of=now").stdout, "1 corrected")
	s.awaitCounts(t, map[string]int{"CREATED": 2, "ASSIGNED": 2})
}
