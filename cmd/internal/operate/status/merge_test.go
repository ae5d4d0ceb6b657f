package status_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// team returns a deployment whose source has live deliveries and a closed one, and the rows of its database.
func team(t *testing.T, broker, source string, live int, closedAgo time.Duration) (d *deployment, rows []string) {
	t.Helper()
	d = newDeployment(t, broker, source)
	events := []clitest.Record{clitest.Event(source+"-done", "DELIVERED", closedAgo)}
	rows = []string{clitest.ExportRow(source+"-done", "DELIVERED", closedAgo)}
	for i := range live {
		id := fmt.Sprint(source, "-", i)
		event := clitest.Event(id, "CREATED", time.Hour)
		event.Value = strings.Replace(event.Value, "{", `{"region":"city of `+source+`",`, 1)
		events, rows = append(events, event), append(rows, clitest.ExportRow(id, "CREATED", time.Hour))
	}
	d.createSource(events...)
	return d, rows
}

func (d *deployment) counts(path string) string {
	_, body := clitest.Get(d.t, "http://"+d.http+"/v1/counts")
	return gjson.Get(body, path).String()
}

func TestASecondTeamIsToldAndItsMergeIsUndoneAsPrinted(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	broker := kafkatest.StartBroker(t)
	food, database := team(t, broker, "food", 43, 5*time.Hour)
	parcel, _ := team(t, broker, "parcel", 24, time.Hour)
	require.Zero(t, food.invoke("topics", "create").Code)
	food.serve()
	require.Empty(t, food.awaitLive(43).Notes)

	const note = "these topics belong to a deployment that reads food, and the events of parcel would be added to its counts: for a separate deployment, set --topic-prefix"
	for _, command := range []string{"topics create", "topics check"} {
		got := parcel.invoke(strings.Fields(command)...)
		require.Zero(t, got.Code, command)
		require.Contains(t, got.Stdout, note, command)
	}
	status := parcel.await("source_unavailable")
	require.Equal(t, []string{note}, status.Notes)
	require.Contains(t, parcel.runAsPrinted(status.Problems[0].Command).Stdout, "run: deliverystat topics create "+parcel.config()+" --topic-prefix=parcel.")
	refused := parcel.invoke("serve", "--abandon-after=2d")
	require.Equal(t, 2, refused.Code)
	require.Contains(t, refused.Stderr, "deliverystat: "+note)

	stop := parcel.serve()
	clitest.Eventually(t, "both teams have the warning", func() (string, bool) {
		both := food.counts("warnings.#.type") + parcel.counts("warnings.#.type")
		return both, both == `["settings_differ"]["settings_differ"]`
	})
	food.awaitLive(67, "settings_differ")
	require.Contains(t, stop().Stderr, note)

	parcel.dir = t.TempDir()
	parcel.configure("topic-prefix: parcel.")
	require.Zero(t, parcel.invoke("topics", "create").Code)
	parcel.serve()
	clitest.SendTo(t, broker, "parcel", clitest.Event("parcel-new", "CREATED", 0))
	require.Empty(t, parcel.awaitLive(25).Notes)

	clitest.Eventually(t, "the partitions have moved back", func() (string, bool) {
		got := food.invoke("status").Stdout
		return got, strings.Contains(got, "no processor consumes source parcel")
	})
	require.Contains(t, food.invoke("status").Stdout, "note: the counts may include deliveries of parcel")
	food.export(database...)
	for _, command := range example(t, "troubleshooting/two-deployments.md", "undo") {
		got := food.runAsPrinted(command + " " + food.config())
		for got.Code != 0 {
			override := regexp.MustCompile(`--override=[a-z-]+`).FindString(got.Stderr + got.Stdout)
			require.NotContains(t, command, override, got.Stdout+got.Stderr)
			command += " " + override
			got = food.runAsPrinted(command + " " + food.config())
		}
	}
	food.awaitLive(43)
	clitest.Eventually(t, "the closed counts are those of food", func() (string, bool) {
		return food.counts("closed"), food.counts("closed.DELIVERED") == "1"
	})
}
