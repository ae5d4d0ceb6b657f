package setup_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

// reporting makes a cluster respond to every DescribeConfigs request with an error code, or with the
// given settings. A setting without "=" has a null value.
func reporting(cluster *kfake.Cluster, code int16, settings string) {
	cluster.ControlKey(int16(kmsg.DescribeConfigs), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		request := r.(*kmsg.DescribeConfigsRequest)
		response := request.ResponseKind().(*kmsg.DescribeConfigsResponse)
		for _, asked := range request.Resources {
			resource := kmsg.NewDescribeConfigsResponseResource()
			resource.ResourceType, resource.ResourceName, resource.ErrorCode = asked.ResourceType, asked.ResourceName, code
			for setting := range strings.FieldsSeq(settings) {
				config := kmsg.NewDescribeConfigsResponseResourceConfig()
				name, value, hasValue := strings.Cut(setting, "=")
				if config.Name = name; hasValue {
					config.Value = &value
				}
				resource.Configs = append(resource.Configs, config)
			}
			response.Resources = append(response.Resources, resource)
		}
		return response, nil, true
	})
}

// However a cluster reports its topics, topics check and serve agree: serve counts, restarts on its
// state stores and counts on, or both reject the topics.
func TestServeRunsOnWhatTopicsCheckAccepts(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for name, test := range map[string]struct {
		code     int16
		settings string
		rejected bool
	}{
		"the request is rejected": {code: kerr.InvalidRequest.Code},
		"no setting is listed":    {},
		"values are null":         {settings: "cleanup.policy delete.retention.ms retention.ms max.message.bytes min.compaction.lag.ms"},
		"Redpanda":                {settings: "max.message.bytes=1048576 delete.retention.ms=-1 retention.ms=-1"},
		"batches would not fit":   {settings: "max.message.bytes=1000012", rejected: true},
		"tables are not compact":  {settings: "cleanup.policy=delete", rejected: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster, broker := managed(t)
			require.Equal(t, 0, clitest.Invoke(t, "topics", "create", broker, "--partitions=1").Code)
			reporting(cluster, test.code, test.settings)
			address, admin, state := clitest.FreeAddress(t), clitest.FreeAddress(t), t.TempDir()
			serve := []string{
				"serve", broker, "--instance-id=one", "--session-timeout=6s", "--state-dir=" + state,
				"--http-address=" + address, "--admin-address=" + admin,
			}

			check := clitest.Invoke(t, "topics", "check", broker)

			if test.rejected {
				require.Equal(t, 1, check.Code, check.Stdout)
				require.Equal(t, 2, clitest.Invoke(t, serve...).Code)
				return
			}
			require.Equal(t, 0, check.Code, check.Stdout)
			// A store that is discarded loses its whole directory.
			marker := filepath.Join(state, "tables", "latest-delivery-table.0", "marker")
			for live := 1; live <= 2; live++ {
				id := fmt.Sprint("D-", live)
				clitest.Send(t, cluster.ListenAddrs()[0], clitest.Event(id, "CREATED", time.Minute))
				_, log, stop := clitest.Logged(t, serve...)
				clitest.Eventually(t, id+" is counted", func() (string, bool) {
					_, body := clitest.Get(t, "http://"+address+"/v1/counts")
					var got clitest.Counts
					return body + log.String(), json.Unmarshal([]byte(body), &got) == nil && got.Live == live
				})
				_, metrics := clitest.Get(t, "http://"+admin+"/metrics")
				restarts := regexp.MustCompile(`(?m)^deliverystat_attempts_total\{.*\} (.*)$`).FindAllStringSubmatch(metrics, -1)
				require.NotEmpty(t, restarts)
				for _, series := range restarts {
					require.Equal(t, "0", series[1], "%s\n%s", series[0], log)
				}
				stopped := stop()
				require.Equal(t, 0, stopped.Code, stopped.Stderr)
				if live == 1 {
					clitest.WriteFile(t, marker, "")
				}
			}
			require.FileExists(t, marker)
			archived := clitest.Invoke(t, "archive", broker, "--to="+t.TempDir())
			require.Equal(t, 0, archived.Code, archived.Stderr)
		})
	}
}
