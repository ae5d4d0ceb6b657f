//go:build e2e

package databases_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"go.yaml.in/yaml/v3"

	"deliverystat/e2e/external/database"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/scenario"
)

// comparisonValues are the chart's values for the comparison.
type comparisonValues struct {
	Query  string
	Flags  map[string]string
	Client struct {
		Command []string
		Env     map[string]string
	}
}

// export runs the first container of the chart's job on this machine, and leaves its files in d.dir.
// secret has the keys of the Secret.
func (v *comparisonValues) export(d *harness.Deployment, secret map[string]string) ([]byte, error) {
	here := strings.NewReplacer("orders-db.shop", "127.0.0.1", "/etc/database", d.Dir)
	args := []string{"../../deploy/helm/deliverystat/files/export.sh", d.WriteFile("shared.yaml", "log-format: json\n"), d.WriteFile("query.sql", v.Query), d.Dir, "0"}
	for _, arg := range v.Client.Command {
		args = append(args, here.Replace(arg))
	}
	cmd := exec.CommandContext(d.T.Context(), "sh", args...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + d.Dir}
	for name, value := range v.Client.Env {
		cmd.Env = append(cmd.Env, name+"="+here.Replace(value))
	}
	for key, value := range secret {
		d.WriteFile(key, value)
		cmd.Env = append(cmd.Env, key+"="+value)
	}
	return cmd.CombinedOutput()
}

// The clients, arguments and queries of the chart's examples run as they are written, with a user that may only read.
func TestTheChartsExamplesCompareWithTheDatabase(t *testing.T) {
	t.Parallel()
	for dialect, c := range map[string]struct {
		start          func(context.Context, string) (*database.Server, error)
		timeType, user string
		secret         func(port int) map[string]string
	}{
		"postgres": {
			database.PostgreSQL, "timestamptz", "CREATE USER deliverystat PASSWORD 'secret'",
			func(port int) map[string]string {
				return map[string]string{"PGUSER": "deliverystat", "PGPASSWORD": "secret", "PGPORT": fmt.Sprint(port)}
			},
		},
		"mysql": {
			// The example must not depend on the zone of the server.
			database.MySQL, "timestamp NULL", "SET GLOBAL time_zone = '+09:00'; CREATE USER deliverystat IDENTIFIED BY 'secret'",
			func(port int) map[string]string {
				return map[string]string{"my.cnf": fmt.Sprintf("[client]\nuser=deliverystat\npassword=\"secret\"\nport=%d\n", port)}
			},
		},
	} {
		t.Run(dialect, func(t *testing.T) {
			t.Parallel()
			var example struct{ Comparison comparisonValues }
			require.NoError(t, yaml.Unmarshal([]byte(scenario.DeployedFile(t, "helm/examples/compare-"+dialect+".yaml")), &example))
			server, err := c.start(t.Context(), t.TempDir())
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, server.Close()) })
			_, err = server.Run(t.Context(), fmt.Sprintf(`
				CREATE TABLE deliveries (delivery_id varchar(20), status varchar(20), region varchar(20),
					status_changed_at %[1]s, updated_at %[1]s, closed_at %[1]s, promised_by %[1]s, starts_at %[1]s, deleted_at %[1]s);
				INSERT INTO deliveries VALUES
					('D-1', 'PICKED_UP', NULL, %[2]s, %[2]s, NULL, NULL, NULL, NULL),
					('D-2', 'DELIVERED', NULL, %[2]s, %[2]s, %[2]s, NULL, NULL, NULL),
					('D-lost', 'CREATED', '마포', %[2]s, %[2]s, NULL, NULL, NULL, NULL),
					('D-test', 'CREATED', NULL, %[2]s, %[2]s, NULL, NULL, NULL, %[2]s);
				%[3]s;
				GRANT SELECT ON deliveries TO deliverystat;`, c.timeType, harness.BaseTime.Format("'2006-01-02 15:04:05+00:00'"), c.user))
			require.NoError(t, err)
			d := harness.Install(t)
			r := d.Serve("one")
			harness.AwaitReady(t, r)
			d.Produce(d.Record("D-1", "PICKED_UP", 0), d.Record("D-2", "DELIVERED", 0))
			began := time.Now().Truncate(time.Second)

			log, err := example.Comparison.export(d, c.secret(server.Port))
			require.NoError(t, err, "%s", log)
			flags := []string{filepath.Join(d.Dir, "rows"), "--config=" + filepath.Join(d.Dir, "deliverystat.yaml"), "--record=15m", "--apply=false", "--in-flight=1s"}
			for name, value := range example.Comparison.Flags {
				flags = append(flags, "--"+name+"="+value)
			}
			result := d.Run([]string{"reconcile"}, flags...)

			require.Zero(t, result.ExitCode, result.Stdout+result.Stderr)
			require.Contains(t, result.Stdout, "D-lost")
			var asOf gjson.Result
			harness.Eventually(t, "a response has the verdict", func() (string, bool) {
				response, err := r.Get(t.Context(), "/v1/counts")
				require.NoError(t, err)
				require.Equal(t, http.StatusOK, response.Status)
				asOf = gjson.GetBytes(response.Body, "as_of")
				return asOf.Raw, asOf.Get("comparison").Exists()
			})
			require.EqualValues(t, 1, asOf.Get("comparison.differences").Int(), result.Stdout)
			require.WithinRange(t, asOf.Get("compared_at").Time(), began, time.Now())

			example.Comparison.Query = "SELECT no_such_column FROM deliveries"
			log, err = example.Comparison.export(d, c.secret(server.Port))
			require.ErrorAs(t, err, new(*exec.ExitError))
			require.Contains(t, string(log), "no_such_column")
		})
	}
}
