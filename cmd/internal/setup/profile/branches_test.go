package profile_test

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"
	"google.golang.org/protobuf/encoding/protowire"

	"deliverystat/cmd/clitest"
	"deliverystat/kafka/kafkatest"
)

const (
	oneofSchema = `syntax = "proto3"; message Event {
		message Step {}
		int32 order_id = 1;
		string time = 2;
		oneof payload { Step packing_started = 3; Step delivery_started = 4; Step delivery_finished = 5; }
	}`
	unionSchema = `{"type":"record","name":"shop.Event","fields":[
		{"name":"order_id","type":"int"}, {"name":"time","type":"string"},
		{"name":"step","type":[
			{"type":"record","name":"PackingStarted","fields":[]},
			{"type":"record","name":"DeliveryStarted","fields":[]},
			{"type":"record","name":"DeliveryFinished","fields":[]}]}]}`
)

func asOneof(order int64, at string, branch int) []byte {
	b := []byte{0, 0, 0, 0, 1, 0} // schema 1, first message
	b = protowire.AppendVarint(protowire.AppendTag(b, 1, protowire.VarintType), uint64(order))
	b = protowire.AppendString(protowire.AppendTag(b, 2, protowire.BytesType), at)
	return protowire.AppendBytes(protowire.AppendTag(b, protowire.Number(3+branch), protowire.BytesType), nil)
}

func asUnion(order int64, at string, branch int) []byte {
	b := binary.AppendVarint([]byte{0, 0, 0, 0, 2}, order) // schema 2
	b = append(binary.AppendVarint(b, int64(len(at))), at...)
	return binary.AppendVarint(b, int64(branch))
}

func TestTheBranchOfAOneofOrAUnionIsTheStatus(t *testing.T) {
	registry := srfake.New()
	t.Cleanup(registry.Close)
	registry.SeedSchema("oneof-value", 1, 1, sr.Schema{Schema: oneofSchema, Type: sr.TypeProtobuf})
	registry.SeedSchema("union-value", 1, 2, sr.Schema{Schema: unionSchema})
	events, err := os.ReadFile("../../../../operations/setup/proposal/testdata/oneof.jsonl")
	require.NoError(t, err)
	brokers, profile := kafkatest.StartBroker(t), filepath.Join(t.TempDir(), "steps.yaml")
	steps := []string{"packing_started", "delivery_started", "delivery_finished"}
	for topic, encode := range map[string]func(int64, string, int) []byte{"oneof": asOneof, "union": asUnion} {
		var records []clitest.Record
		for line := range strings.Lines(string(events)) {
			order := gjson.Get(line, "order_id").Int()
			branch := slices.IndexFunc(steps, func(step string) bool { return gjson.Get(line, step).Exists() })
			records = append(records, clitest.Record{Key: fmt.Sprint(order), Value: string(encode(order, gjson.Get(line, "time").Str, branch))})
		}
		kafkatest.MakeTopic(t, brokers, topic, 3, nil)
		clitest.SendTo(t, brokers, topic, records...)
		invoke := func(args ...string) string {
			got := clitest.Invoke(t, append(args, "--topic="+topic, "--kafka-brokers="+brokers, "--schema-registry-url="+registry.URL())...)
			require.Zero(t, got.Code, got.Stderr)
			return got.Stdout
		}

		proposed := invoke("profile", "propose")

		require.Contains(t, proposed, "live: PACKING_STARTED 5, DELIVERY_STARTED 11; closed: DELIVERY_FINISHED 84\n")
		require.Contains(t, proposed, "#   stuck-after: ", "a proposal in doubt has no settings")
		clitest.WriteFile(t, profile, proposed)
		require.Contains(t, invoke("profile", "check", profile, "--fail-on-unknown"), "279 records: 279 events")
	}
}
