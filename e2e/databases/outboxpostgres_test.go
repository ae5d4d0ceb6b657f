//go:build e2e

package databases_test

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/database"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

func TestAnOutboxNeedsOnlyTheInsertPrivilege(t *testing.T) {
	t.Parallel()
	server, err := database.PostgreSQL(t.Context(), t.TempDir())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, server.Close()) })
	o := &outbox{database: server}
	create := func(file string) {
		script, err := os.ReadFile(file)
		require.NoError(t, err)
		_, err = server.Run(t.Context(), string(script), "--set=password=secret")
		require.NoError(t, err)
		o.sql(t, "GRANT INSERT ON outbox TO application;")
	}
	const insert = "INSERT INTO public.outbox (aggregateid, type, payload) VALUES ('D-1', 'CREATED', '{}');"
	sessions := map[string]string{ // by the error of the released trigger
		"permission denied for table outbox": "SET ROLE application;",
		`relation "outbox" does not exist`:   "SET search_path = orders;",
		`column "id" does not exist`:         "CREATE TEMPORARY TABLE outbox (other text);",
	}
	requireInserts := func() {
		for _, session := range sessions {
			require.Equal(t, "0", o.sql(t, session+insert+"RESET ROLE; SELECT count(*) FROM public.outbox;"), session)
		}
		require.Equal(t, "f", o.sql(t, "SELECT has_function_privilege('application', 'outbox_delete()', 'EXECUTE');"))
	}
	o.sql(t, "CREATE ROLE application; CREATE SCHEMA orders;")

	create("testdata/outbox-02ee008.sql")
	for want, session := range sessions {
		_, err := server.Run(t.Context(), session+insert)
		require.ErrorContains(t, err, want)
	}
	o.sql(t, scenario.ReferenceExample(t, "upgrade-notes.md", "upgrade-trigger"))
	requireInserts()

	o.sql(t, "DROP PUBLICATION outbox; DROP TABLE outbox; DROP FUNCTION outbox_delete; DROP ROLE outbox_reader;")
	create("../../deploy/outbox/postgres.sql")
	requireInserts()
}

func TestAnOutboxSurvivesAFailover(t *testing.T) {
	t.Parallel()
	ordinary := map[string]string{"slot.failover": "false"}
	const warning = "a PostgreSQL failover loses the replication slot of outbox"

	t.Run("as shipped", func(t *testing.T) {
		o, standby := newReplicatedOutbox(t, nil)
		require.NotContains(t, o.check().Stdout, warning)
		o.awaitSlotOn(t, standby)
		o.failOver(t, standby)
		o.requireNothingLost(t)
	})
	t.Run("with a slot from before the setting", func(t *testing.T) {
		o, standby := newReplicatedOutbox(t, ordinary)
		o.connector(t, "outbox", "connector-postgres.json", nil)
		require.Equal(t, "f", o.sql(t, "SELECT failover FROM pg_replication_slots WHERE slot_name = 'outbox';"), "the setting alone does not alter it")
		o.follow(t, "alter-slot", "")
		o.awaitSlotOn(t, standby)
		o.failOver(t, standby)
		o.requireNothingLost(t)
	})
	t.Run("not without the setting", func(t *testing.T) {
		o, standby := newReplicatedOutbox(t, ordinary)
		result := o.check()
		require.Zero(t, result.ExitCode, result.Stdout+result.Stderr)
		require.Contains(t, result.Stdout, warning)
		o.failOver(t, standby)
		require.Equal(t, "0", o.sql(t, "SELECT count(*) FROM pg_replication_slots;"))
		o.configure(t, "outbox", "connector-postgres.json", map[string]string{"slot.failover": "false", "database.port": strconv.Itoa(standby.Port)})
		harness.Eventually(t, "outbox check names the failed task", func() (string, bool) {
			result := o.check()
			return result.Stdout + result.Stderr, result.ExitCode == 1 && strings.Contains(result.Stdout, "is FAILED")
		})
		require.Empty(t, o.arrived(t, "UNSENT-0", 0))
	})
}

// newReplicatedOutbox starts a primary, its standby, and a connector with some other settings.
func newReplicatedOutbox(t *testing.T, settings map[string]string) (o *outbox, standby *database.Server) {
	t.Helper()
	var primary *database.Server
	o = newOutbox(t, "postgres", func(ctx context.Context, dir string) (server *database.Server, err error) {
		primary, err = database.PostgreSQL17(ctx, "../external/install", dir)
		return primary, err
	})
	standby, err := primary.Standby(t.Context(), o.Dir)
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, primary.Close())
		require.NoError(t, standby.Close())
	})
	o.settings, o.flush = settings, time.Second // the slot advances only with the stored offsets
	o.setUp()
	return o, standby
}

// awaitSlotOn writes events until the manual calls the standby ready.
func (o *outbox) awaitSlotOn(t *testing.T, standby *database.Server) {
	t.Helper()
	ready := scenario.ReferenceExample(t, "outbox.md", "standby-ready")
	harness.Eventually(t, "the standby has the slot", func() (string, bool) {
		// The snapshot lets the slot's restart position advance now, and not within 15 seconds.
		o.sql(t, o.move("WAITING", "CREATED", "outbox")+"SELECT pg_log_standby_snapshot();")
		response, err := standby.Run(t.Context(), ready)
		return fmt.Sprint(response, err), response == "t"
	})
}

// failOver kills the primary while a client commits, promotes the standby, and writes to it before
// the connector knows its address.
func (o *outbox) failOver(t *testing.T, standby *database.Server) {
	t.Helper()
	var script strings.Builder
	for i := range 100_000 {
		script.WriteString(o.move(fmt.Sprint("CRASH-", i), "ASSIGNED", "outbox"))
	}
	primary, ended := o.database, make(chan error, 1)
	go func() {
		_, err := primary.Run(t.Context(), script.String())
		ended <- err
	}()
	o.arrived(t, "CRASH-20", 1)
	require.NoError(t, primary.Close())
	require.Error(t, <-ended, "the client was still writing")
	o.database = standby
	require.Equal(t, "t", o.sql(t, "SELECT pg_promote();"))
	o.write(t, "UNSENT", 40)
}

// requireNothingLost points the connector at the new primary. The topic must then have exactly the
// deliveries that this has: none missing, and none that only the old primary committed.
func (o *outbox) requireNothingLost(t *testing.T) {
	t.Helper()
	o.connector(t, "outbox", "connector-postgres.json", map[string]string{"database.port": strconv.Itoa(o.database.Port)})
	o.write(t, "AFTER", 8)
	o.requireCounted(t, o.Serve("one"))
	require.Equal(t, []string{"CREATED", "ASSIGNED", "PICKED_UP", "DELIVERED"}, o.arrived(t, "UNSENT-3", 4))
	result := o.check()
	require.Zero(t, result.ExitCode, result.Stdout+result.Stderr)
	t.Logf("%s deliveries on %s", o.sql(t, "SELECT count(*) FROM deliveries;"), o.sql(t, "SHOW server_version;"))
}
