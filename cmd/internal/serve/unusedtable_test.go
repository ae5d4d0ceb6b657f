package serve_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

const carrierProfile = `name: carrier
lifecycle: [{name: LABELED}, {name: AT_DEPOT}, {name: HANDED_OVER, terminal: true}]
event: {delivery_id: parcel.no, status: scan.kind, occurred_at: scan.at}
`

// carrierScans returns 13 records, which leave 3 parcels LABELED, 2 AT_DEPOT and 2 HANDED_OVER.
func carrierScans() (records []clitest.Record) {
	for parcel := range 7 {
		id := fmt.Sprintf("P-%d", parcel)
		for step, kind := range []string{"LABELED", "AT_DEPOT", "HANDED_OVER"}[:1+parcel%3] {
			ago := time.Duration(45-20*step) * time.Hour
			at := time.Now().Add(-ago).Format(time.RFC3339)
			value := fmt.Sprintf(`{"parcel":{"no":%q},"scan":{"kind":%q,"at":%q}}`, id, kind, at)
			records = append(records, clitest.Record{Key: id, Value: value, Ago: ago})
		}
	}
	return records
}

func TestAProfileAndRereadRepairATableThatHasRejectedEverything(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for topic, sources := range map[string]string{"scans": "--sources=scans", "delivery-events": "--sources="} {
		t.Run(topic, func(t *testing.T) {
			t.Parallel()
			address := kafkatest.StartBroker(t)
			kafkatest.MakeTopic(t, address, "scans", 2, nil)
			s := clitest.ServeAt(t, address, "3", sources)
			clitest.SendTo(t, address, topic, carrierScans()...)
			s.Await(t, `"replica":"one","rejected_events":13`)

			for _, from := range []string{"--from=table", "--from=events"} {
				verified := clitest.Invoke(t, "verify", s.Broker, sources, from)
				require.Zero(t, verified.Code, verified.Stderr)
				require.Regexp(t, `^No delivery is counted, because .*has rejected 13 events\.\n`, verified.Stdout)
				_, printed, _ := strings.Cut(verified.Stdout, "run: deliverystat ")
				printed, _, _ = strings.Cut(printed, "\n")
				listed := clitest.Invoke(t, strings.Fields(printed)...)
				require.Zero(t, listed.Code, listed.Stderr)
				require.Contains(t, listed.Stdout, "P-6")
			}
			require.Zero(t, s.Stop().Code)

			file := filepath.Join(t.TempDir(), "carrier.yaml")
			clitest.WriteFile(t, file, carrierProfile)
			profile := "--profile=" + file
			checked := clitest.Invoke(t, "topics", "check", s.Broker, sources, profile, "--allow-unsafe")
			require.Contains(t, checked.Stdout, "a table that has never counted a delivery needs no flag", checked.Stderr)
			s = clitest.ServeInstalled(t, address, sources, profile)
			reread := clitest.Invoke(t, "reread", s.Broker, sources, profile)

			require.Zero(t, reread.Code, reread.Stdout+reread.Stderr)
			s.AwaitCounts(t, map[string]int{"LABELED": 3, "AT_DEPOT": 2, "HANDED_OVER": 2})
			s.Await(t, `"replica":"one","rejected_events":0`)
			require.Contains(t, s.RequireVerified(t, sources, profile), "no difference: 5 live and 2 closed")
			_, body := clitest.Get(t, "http://"+s.HTTP+"/v1/counts")
			require.Empty(t, gjson.Get(body, "warnings").Array())
			require.EqualValues(t, 13, gjson.Get(body, "as_of.events_read").Int(), "after a restart and reread")
		})
	}
}

// otherReplica returns the command line of a replica whose settings would abandon deliveries earlier.
func otherReplica(t *testing.T, s *clitest.Served) []string {
	return []string{
		"serve", s.Broker, "--allow-unsafe", "--instance-id=two", "--session-timeout=6s", "--abandon-after=2d",
		"--state-dir=" + t.TempDir(), "--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0",
	}
}

func TestATableWhoseRowsWereAllEvictedRefusesNewSettings(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "3")
	// The second record advances stream time, and is a cleanup that leaves no row.
	cleanup := clitest.Event("D-1", "CANCELLED", time.Minute)
	cleanup.Value = strings.Replace(cleanup.Value, "{",
		`{"deliverystat_correction":{"kind":"delete","by":"Debezium","reason":"deleted","as_of":"2026-01-01T00:00:00Z","deleted_row":"key"},`, 1)
	clitest.Send(t, s.Address, clitest.OldEvent("D-1", "DELIVERED", 3*clitest.Day), cleanup)
	s.Await(t, `"events_read":2`)
	require.Contains(t, s.RequireVerified(t), "no difference: 0 live and 0 closed")
	require.Contains(t, clitest.Invoke(t, "explain", s.Broker, "D-1").Stdout, "D-1 closed as DELIVERED at ")
	require.Zero(t, s.Stop().Code)

	refused := clitest.Invoke(t, otherReplica(t, s)...)

	require.Equal(t, 2, refused.Code)
	require.Contains(t, refused.Stderr, "with these settings and --accept-new-meaning")
}

func TestNewSettingsAreRefusedOnceAnotherProcessorHasCounted(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "3")
	clitest.Send(t, s.Address, carrierScans()...)
	s.Await(t, `"rejected_events":13`)
	_, log, stop := clitest.Logged(t, otherReplica(t, s)...)
	awaitLog(t, log, `"msg":"ready"`)

	clitest.Send(t, s.Address, clitest.Event("D-1", "CREATED", time.Minute))

	awaitLog(t, log, "with these settings and --accept-new-meaning")
	require.Equal(t, 2, stop().Code)
}

func awaitLog(t *testing.T, log *clitest.Buffer, part string) {
	t.Helper()
	clitest.Eventually(t, part, func() (string, bool) { return log.String(), strings.Contains(log.String(), part) })
}
