package serve_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/clitest"
	"deliverystat/codecs"
	"deliverystat/internal/testtier"
)

// newVersion3Rig returns a deployment whose table has one delivery and no endings, and the topic "rows".
func newVersion3Rig(t *testing.T) *endingsRig {
	t.Helper()
	r := newEndingsRig(t)
	r.deleteEndings()
	_, version := r.serve()
	require.Equal(t, codecs.Rules3, version)
	clitest.MakeTopic(t, r.cluster.ListenAddrs()[0], "rows", 1, nil)
	return r
}

func TestAnOlderTableRefusesAProfileThatNeedsEndings(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	r := newVersion3Rig(t)
	refusal := func(flags ...string) string {
		t.Helper()
		got := clitest.Invoke(t, r.serveLine(append(flags, "--log-level=error")...)...)
		require.Equal(t, 2, got.Code, got.Stderr)
		require.Contains(t, got.Stderr, "needs semantics version 4, but table latest-delivery-table has version 3")
		require.Contains(t, got.Stderr, "docs/reference/upgrade-notes.md#enable-endings")
		return got.Stderr
	}
	commits, removes := clitest.ProfileWithEvent(t, "delivery_id: id, status: state, occurred_at: [$commit, at]"), clitest.ProfileWithEvent(t, "deleted: remove")

	log := refusal("--profile="+commits, "--accept-new-meaning")
	require.Contains(t, log, "the profile of topic delivery-events uses $commit")
	require.Zero(t, r.repair(log).Code)

	require.Contains(t, refusal("--profile="+removes), "the profile of topic delivery-events uses deleted: remove")
	require.Contains(t, refusal("--sources=rows", "--profile="+commits), "the profile of topic rows uses $commit")
	require.Contains(t, refusal("--profile="+clitest.ProfileWithEvent(t, "promised_by: due")), "the profile of topic delivery-events uses promised_by")
	log = refusal("--sources=rows=" + removes)
	require.Contains(t, log, "the profile of topic rows uses deleted: remove")
	require.Contains(t, log, "restart every replica with --accept-new-meaning")

	_, version := r.serve("--sources=rows="+removes, "--accept-new-meaning")
	require.Equal(t, codecs.Rules4, version)
	r.serve("--sources=rows=" + removes)
}

// Version 4 removes the old ID of a changed key. An older table would count that removal as a live delivery.
func TestAnOlderTableReadsItsSourcesAsBefore(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	r := newVersion3Rig(t)
	producer, err := sarama.NewSyncProducerFromClient(r.client)
	require.NoError(t, err)
	_, _, err = producer.SendMessage(&sarama.ProducerMessage{
		Topic: "rows", Headers: []sarama.RecordHeader{{Key: []byte("__debezium.newkey"), Value: []byte(`{"delivery_id":"P2"}`)}},
		Value: sarama.StringEncoder(fmt.Sprintf(`{"op":"d","before":{"delivery_id":"P1","status":"ASSIGNED"},"source":{"ts_ms":%d}}`, time.Now().UnixMilli())),
	})
	require.NoError(t, err)
	require.NoError(t, producer.Close())
	address := clitest.FreeAddress(t)

	clitest.Background(t, r.serveLine("--sources=rows="+clitest.ProfileWithEvent(t, "deleted: CANCELLED"), "--http-address="+address)...)

	var counts string
	clitest.Eventually(t, "the delete is counted", func() (string, bool) {
		_, counts = clitest.Get(t, "http://"+address+"/v1/counts")
		return counts, strings.Contains(counts, `"CANCELLED":1`) || strings.Contains(counts, `"ASSIGNED":1`)
	})
	require.Contains(t, counts, `"CANCELLED":1`)
}
