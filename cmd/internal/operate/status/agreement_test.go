package status_test

import (
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kgo"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func warningsInJSON(body string) (all []string) {
	for _, w := range gjson.Get(body, "warnings").Array() {
		all = append(all, w.Get("type").Str+": "+w.Get("detail").Str)
	}
	return all
}

func warningsInText(text string) (all []string) {
	for _, match := range regexp.MustCompile(`(?m)^(?:note: )?warning (\w+)(?: \(active\))?(: .*)`).FindAllStringSubmatch(text, -1) {
		all = append(all, match[1]+match[2])
	}
	return all
}

// requireCommandsAgree returns the warnings of status, which warnings list and verify must print too.
func (d *deployment) requireCommandsAgree() []string {
	d.t.Helper()
	want := warningsInJSON(d.invoke("status", "--output=json").Stdout)
	require.ElementsMatch(d.t, want, warningsInText(d.invoke("warnings", "list").Stdout))
	require.ElementsMatch(d.t, want, warningsInText(d.invoke("verify").Stdout))
	return want
}

func TestTheCommandsAndTheAPIAgreeOnTheWarnings(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	d, stop := install(t, twoLive())
	agree := func(live int, types ...string) {
		t.Helper()
		d.awaitLive(live, types...)
		want := d.requireCommandsAgree()
		require.Len(t, want, len(types))
		clitest.Eventually(t, fmt.Sprint("the API has the warnings ", want), func() (string, bool) {
			_, body := clitest.Get(t, "http://"+d.http+"/v1/counts")
			return body, slices.Equal(want, warningsInJSON(body))
		})
	}
	agree(2)

	clitest.SendTo(t, d.broker, d.source, clitest.Event("U-1", "LOST", 0), clitest.Event("U-2", "LOST", 0), clitest.Event("U-3", "LOST", 0))
	agree(5, "unknown_statuses")

	clitest.SendTo(t, d.broker, d.source, clitest.Record{Value: "{"}, clitest.Record{Value: "{"}, clitest.Record{Value: "{"})
	agree(5, "events_refused", "unknown_statuses")

	require.Zero(t, d.invoke("warnings", "acknowledge", "events_refused").Code)
	agree(5, "unknown_statuses")

	stop()
	d.source += ",partner"
	d.configure()
	clitest.Background(t, "serve", d.config())
	agree(5, "unknown_statuses", "source_unavailable")
}

func TestAnOpenTransactionIsAProblemOnceItHangs(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const blocks = "a producer's open transaction blocks offsets 1 to 2 of topic my-events, partition 0"
	d, _ := install(t, []clitest.Record{clitest.OldEvent("D-1", "CREATED", 10*time.Minute)})
	d.awaitLive(1)
	producer, err := kgo.NewClient(kgo.SeedBrokers(d.broker), kgo.TransactionalID("shop"), kgo.TransactionTimeout(10*time.Minute))
	require.NoError(t, err)
	t.Cleanup(producer.Close)
	require.NoError(t, producer.BeginTransaction())
	held := &kgo.Record{Topic: d.source, Value: []byte("{}"), Timestamp: time.Now().Add(-3 * time.Minute)}
	require.NoError(t, producer.ProduceSync(t.Context(), held).FirstErr())
	clitest.SendTo(t, d.broker, d.source, clitest.Event("D-2", "CREATED", 0))

	require.Contains(t, d.invoke("status", "--timeout=3s").Stderr, "--timeout=3s has elapsed")
	tolerant := d.invoke("status", "--stale-after=10m")
	require.Zero(t, tolerant.Code, tolerant.Stdout)
	require.Contains(t, tolerant.Stdout, "note: "+blocks)
	require.Equal(t, "no recorded warnings\n", d.invoke("warnings", "list", "--stale-after=10m").Stdout)

	found := d.await("open_transaction", "source_unavailable").Problems
	require.Contains(t, found[0].Detail, blocks)
	require.Equal(t, "kafka-transactions.sh --bootstrap-server "+d.broker+" describe-producers --topic my-events --partition 0", found[0].Command)
	require.Equal(t, []string{"source_unavailable: " + found[1].Detail}, warningsInText(d.invoke("warnings", "list").Stdout))
	require.Contains(t, d.invoke("explain", "D-2").Stdout, "events of this delivery may be missing: warning source_unavailable")

	require.NoError(t, producer.EndTransaction(t.Context(), kgo.TryAbort))
	d.awaitLive(2)
}
