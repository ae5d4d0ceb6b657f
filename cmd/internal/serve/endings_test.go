package serve_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/cmd/clitest"
	"deliverystat/codecs/stored"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
)

const endingsTopic = "delivery-endings"

// endingsRig is a deployment of one partition, whose endings topic a test may change.
type endingsRig struct {
	t       *testing.T
	cluster *kfake.Cluster
	client  sarama.Client
	broker  string // the flag
	state   string
	events  int
}

func newEndingsRig(t *testing.T) *endingsRig {
	t.Helper()
	cluster := kafkatest.Start(t)
	r := &endingsRig{t: t, cluster: cluster, broker: "--kafka-brokers=" + cluster.ListenAddrs()[0], state: t.TempDir()}
	require.Zero(t, clitest.Invoke(t, "topics", "create", r.broker, "--partitions=1", "--replication-factor=1").Code)
	config := sarama.NewConfig()
	config.Producer.Return.Successes, config.Consumer.IsolationLevel = true, sarama.ReadCommitted
	var err error
	r.client, err = sarama.NewClient(cluster.ListenAddrs(), config)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, r.client.Close()) })
	return r
}

func (r *endingsRig) deleteEndings() {
	admin, err := sarama.NewClusterAdminFromClient(r.client)
	require.NoError(r.t, err)
	require.NoError(r.t, admin.DeleteTopic(endingsTopic))
}

func (r *endingsRig) serveLine(flags ...string) []string {
	return slices.Concat([]string{
		"serve", r.broker, "--allow-unsafe", "--state-dir=" + r.state, "--instance-id=one", "--session-timeout=6s", "--log-format=text",
		"--http-address=127.0.0.1:0", "--admin-address=127.0.0.1:0",
	}, flags)
}

// serve counts one more event, and stops again.
func (r *endingsRig) serve(flags ...string) {
	r.t.Helper()
	producer, err := sarama.NewSyncProducerFromClient(r.client)
	require.NoError(r.t, err)
	r.events++
	id := fmt.Sprint("D-", r.events)
	_, _, err = producer.SendMessage(&sarama.ProducerMessage{
		Topic: "delivery-events", Key: sarama.StringEncoder(id),
		Value: sarama.StringEncoder(fmt.Sprintf(`{"delivery_id":%q,"status":"CREATED","occurred_at":%d}`, id, time.Now().UnixMilli())),
	})
	require.NoError(r.t, err)
	require.NoError(r.t, producer.Close())
	address := clitest.FreeAddress(r.t)
	_, stop := clitest.Background(r.t, r.serveLine(append(flags, "--http-address="+address)...)...)
	clitest.Eventually(r.t, "the event is counted", func() (string, bool) {
		_, body := clitest.Get(r.t, "http://"+address+"/v1/counts")
		return body, strings.Contains(body, fmt.Sprintf(`"CREATED":%d`, r.events))
	})
	got := stop()
	require.Zero(r.t, got.Code, got.Stderr)
}

var printedCreate = regexp.MustCompile(`deliverystat (topics create [^"\n]*)`)

// repair runs the only topics create command of a log.
func (r *endingsRig) repair(log string) clitest.Outcome {
	r.t.Helper()
	found := printedCreate.FindAllStringSubmatch(log, -1)
	require.Len(r.t, found, 1, log)
	got := clitest.Invoke(r.t, strings.Fields(found[0][1])...)
	require.Contains(r.t, got.Stdout, endingsTopic, got.Stderr)
	return got
}

// refusal returns why serve does not start, and checks that it has written nothing to the table.
func (r *endingsRig) refusal(flags ...string) string {
	r.t.Helper()
	end := func() int64 {
		offset, err := r.client.GetOffset("latest-delivery-table", 0, sarama.OffsetNewest)
		require.NoError(r.t, err)
		return offset
	}
	before := end()
	got := clitest.Invoke(r.t, r.serveLine(append(flags, "--log-level=error")...)...)
	require.Equal(r.t, 2, got.Code, got.Stderr)
	require.Equal(r.t, before, end())
	return got.Stderr
}

func TestServeNeedsTheEndingsTopic(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	r := newEndingsRig(t)
	for _, table := range []string{"a new table", "a used table"} {
		r.deleteEndings()

		refusal := r.refusal("--accept-new-meaning")

		require.Contains(t, refusal, "topic delivery-endings does not exist", table)
		require.Zero(t, r.repair(refusal).Code)
		r.serve()
	}
}

func TestAMisconfiguredEndingsTopicIsRefused(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for want, tt := range map[string]struct {
		partitions int32
		policy     string
	}{
		"has 2 partitions, want 1":                {2, "compact"},
		"has cleanup.policy=delete, want compact": {1, "delete"},
	} {
		r := newEndingsRig(t)
		r.deleteEndings()
		kafkatest.MakeTopic(t, r.cluster.ListenAddrs()[0], endingsTopic, tt.partitions, map[string]string{"cleanup.policy": tt.policy})

		require.Contains(t, r.refusal(), "topic delivery-endings "+want)
	}
}

func TestServeNeedsTheACLsOfTheEndings(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	r := newEndingsRig(t)
	r.cluster.ControlKey(int16(kmsg.Metadata), func(asked kmsg.Request) (kmsg.Response, error, bool) {
		r.cluster.KeepControl()
		request := asked.(*kmsg.MetadataRequest)
		if !request.IncludeTopicAuthorizedOperations {
			return nil, nil, false
		}
		response := request.ResponseKind().(*kmsg.MetadataResponse)
		for _, asked := range request.Topics {
			topic := kmsg.NewMetadataResponseTopic()
			topic.Topic, topic.AuthorizedOperations = asked.Topic, 1<<sarama.AclOperationRead|1<<sarama.AclOperationDescribeConfigs
			if *asked.Topic != endingsTopic {
				topic.AuthorizedOperations |= 1 << sarama.AclOperationWrite
			}
			response.Topics = append(response.Topics, topic)
		}
		return response, nil, true
	})

	require.Contains(t, r.refusal(), "Write on topic delivery-endings")
}

func TestAShorterRememberEndingsNeedsTheFlag(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	r := newEndingsRig(t)
	r.serve("--remember-endings=1000h")

	refused := clitest.Invoke(t, r.serveLine("--log-level=error")...)

	require.Equal(t, 2, refused.Code)
	require.Contains(t, refused.Stderr, `remember-endings is "1000h0m0s" in the table but "720h0m0s" in the configuration`)
}

// Only a replica that could take over a partition needs its endings.
func TestWhichReplicasStoreTheEndingsOfOthers(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for flags, stores := range map[string]bool{
		"--roles=processors,api": true, "--roles=processors --standby": true, "--roles=processors": false, "--roles=api --standby": false,
	} {
		t.Run(flags, func(t *testing.T) {
			t.Parallel()
			r := newEndingsRig(t)
			owner, admin, state := clitest.FreeAddress(t), clitest.FreeAddress(t), t.TempDir()
			_, stopOwner := clitest.Background(t, r.serveLine("--admin-address="+owner)...)
			clitest.AwaitReady(t, owner)
			var joining atomic.Bool
			r.cluster.ControlKey(int16(kmsg.JoinGroup), func(request kmsg.Request) (kmsg.Response, error, bool) { // so it never owns the partition
				r.cluster.KeepControl()
				joining.Store(true)
				response := request.ResponseKind().(*kmsg.JoinGroupResponse)
				response.ErrorCode = int16(sarama.ErrOffsetsLoadInProgress)
				return response, nil, true
			})
			stored := func() bool {
				found, err := filepath.Glob(filepath.Join(state, "tables", endingsTopic+".0"))
				return err == nil && len(found) == 1
			}

			_, stop := clitest.Background(t, r.serveLine(append(strings.Fields(flags), "--instance-id=two", "--state-dir="+state, "--admin-address="+admin)...)...)

			clitest.Eventually(t, "it has started", func() (string, bool) {
				code, body := clitest.Get(t, "http://"+admin+"/readyz")
				return body, (code == http.StatusOK || joining.Load()) && (stored() || !stores)
			})
			stop()
			stopOwner()
			require.Equal(t, stores, stored())
		})
	}
}

func TestNoFlagOpensATableOfAnUnknownSemanticsVersion(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	r := newEndingsRig(t)
	r.serve()
	row := clitest.LastCheckpointRow(t, r.client, 0)
	row.Settings[len(row.Settings)-1], row.SettingsLog = model.Setting{Name: "rules", Value: "5"}, ""
	producer, err := sarama.NewSyncProducerFromClient(r.client)
	require.NoError(t, err)
	_, _, err = producer.SendMessage(&sarama.ProducerMessage{
		Topic: "latest-delivery-table", Key: sarama.StringEncoder(model.CheckpointRowKey), Value: sarama.ByteEncoder(stored.AppendCheckpointRow(nil, row)),
	})
	require.NoError(t, err)
	require.NoError(t, producer.Close())

	for _, flags := range [][]string{nil, {"--accept-new-meaning"}, {"--accept-new-meaning", "--roles=api"}} {
		got := clitest.Invoke(t, r.serveLine(flags...)...)
		require.Equal(t, 2, got.Code, "%v: %s", flags, got.Stderr)
		require.Contains(t, got.Stderr, "the table has the counting rules of a later release, which no flag opens")
	}
	for _, command := range [][]string{{"verify"}, {"explain", "D-1"}, {"remove", "D-1", "--reason=test"}} {
		require.Contains(t, clitest.Invoke(t, append(command, r.broker)...).Stderr, `rules is "5" in the table`, command)
	}
	require.Equal(t, row.Settings, clitest.LastCheckpointRow(t, r.client, 0).Settings)
}
