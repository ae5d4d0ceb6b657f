//go:build e2e

package databases_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"deliverystat/e2e/external/database"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/process"
	"deliverystat/e2e/scenario"
)

func TestTheChartsExampleWorksBehindPgBouncer(t *testing.T) {
	t.Parallel()
	var example struct{ Comparison comparisonValues }
	require.NoError(t, yaml.Unmarshal([]byte(scenario.DeployedFile(t, "helm/examples/compare-postgres.yaml")), &example))
	server, err := database.PostgreSQL(t.Context(), t.TempDir())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, server.Close()) })
	// The column region shows the limits under which the query runs.
	_, err = server.Run(t.Context(), `
		CREATE VIEW deliveries AS SELECT 'D-1' AS delivery_id, 'CREATED' AS status, NULL::timestamptz AS updated_at,
			NULL AS status_changed_at, NULL AS closed_at, NULL AS promised_by, NULL AS starts_at, NULL AS deleted_at,
			current_setting('transaction_read_only') || ' ' || current_setting('statement_timeout') AS region`)
	require.NoError(t, err)
	d := &harness.Deployment{T: t, Dir: t.TempDir()}
	secret := map[string]string{"PGUSER": "postgres", "PGPORT": strconv.Itoa(startPgBouncer(d, server))}
	export := func(query string) (output string, err error) {
		job := example.Comparison
		job.Query = query
		log, err := job.export(d, secret)
		if err != nil {
			return string(log), err
		}
		rows, err := os.ReadFile(filepath.Join(d.Dir, "rows"))
		return string(rows), err
	}
	harness.Eventually(t, "PgBouncer passes a query on", func() (string, bool) {
		output, err := export("SELECT 1")
		return output, err == nil
	})

	output, err := export(example.Comparison.Query)
	require.NoError(t, err, output)
	const header = "delivery_id,status,occurred_at,updated_at,closed_at,promised_by,starts_at,region,removed\n"
	require.Equal(t, header+"D-1,CREATED,,,,,,on 5min,f\n", output)

	output, err = export("SELECT region FROM deliveries")
	require.NoError(t, err, output)
	require.Equal(t, "region\noff 0\n", output, "the next client of the connection inherits no limit")

	output, err = export(strings.Replace(example.Comparison.Query, "region", "no_such_column", 1))
	require.ErrorAs(t, err, new(*exec.ExitError))
	require.Contains(t, output, "no_such_column")
}

// startPgBouncer lets all clients share one connection to server, a transaction at a time.
func startPgBouncer(d *harness.Deployment, server *database.Server) (port int) {
	d.T.Helper()
	ports, err := process.FreePorts(1)
	require.NoError(d.T, err)
	argv := []string{"/usr/sbin/pgbouncer", d.WriteFile("pgbouncer.ini", fmt.Sprintf(`[databases]
shop = host=127.0.0.1 port=%d user=postgres pool_size=1
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = %d
unix_socket_dir =
auth_type = any
pool_mode = transaction
`, server.Port, ports[0]))}
	if os.Geteuid() == 0 { // PgBouncer does not run as root
		argv = append(argv, "--user=postgres")
	}
	running, err := process.Start(filepath.Join(d.Dir, "pgbouncer.log"), nil, argv...)
	require.NoError(d.T, err, "install Debian's package pgbouncer")
	d.T.Cleanup(func() { require.NoError(d.T, running.Kill()) })
	return ports[0]
}
