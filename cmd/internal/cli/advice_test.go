package cli_test

import (
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"deliverystat/cmd/clitest"
	"deliverystat/kafka/kafkatest"
)

func fileWith(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	clitest.WriteFile(t, path, text)
	return path
}

// runAdvice runs the command line with which a message ends.
func runAdvice(t *testing.T, message string) clitest.Outcome {
	t.Helper()
	_, line, found := strings.Cut(message, ": deliverystat ")
	require.True(t, found, message)
	got := clitest.Invoke(t, strings.Fields(line)...)
	require.Zero(t, got.Code, got.Stderr)
	return got
}

func TestHelpAndVersionHaveTheirUsualForms(t *testing.T) {
	t.Parallel()
	for typed, meant := range map[string]string{
		"--version": "version", "help": "--help", "help topics create": "topics create --help",
	} {
		require.Equal(t, clitest.Invoke(t, strings.Fields(meant)...), clitest.Invoke(t, strings.Fields(typed)...))
	}
}

func TestAnUnknownNameGetsTheSettingThatItMeans(t *testing.T) {
	t.Parallel()
	for typed, meant := range map[string]string{
		"status --bootstrap-server a:1": "kafka-brokers", "serve --topic=orders": "sources",
		"topics create --command-config=f": "kafka-config-file", "profile propose --sources=orders": "topic",
	} {
		require.Contains(t, clitest.Invoke(t, strings.Fields(typed)...).Stderr, `did you mean "--`+meant+`"?`)
	}
	for key, meant := range map[string]string{
		"source": "sources", "topic_prefix": "topic-prefix", "timeZone": "time-zone", "dimnesions": "dimensions",
		"bootstrap.servers": "kafka-brokers",
	} {
		got := clitest.Invoke(t, "version", "--config="+fileWith(t, key+": x\n"))
		require.Contains(t, got.Stderr, `:1: unknown setting "`+key+`", did you mean "`+meant+`"?`)
	}
}

func TestSettingsInASecondYAMLDocumentGetAWarning(t *testing.T) {
	t.Parallel()
	const text = "sources: orders\n---\ntopic-prefix: acme.\nkafka:\n  brokers: a:1\n"
	const warning = ":2: another YAML document begins here, whose settings are ignored: topic-prefix, kafka-brokers;"
	acls := func(text string) clitest.Outcome {
		got := clitest.Invoke(t, "topics", "acls", "--config="+fileWith(t, text))
		require.Zero(t, got.Code, got.Stderr)
		return got
	}

	require.Contains(t, acls(text).Stderr, warning)
	require.Contains(t, acls(strings.ReplaceAll(text, "\n", "\r\n")).Stderr, warning)
	require.Contains(t, acls(text).Stdout, "--topic delivery-events")
	require.Contains(t, acls(strings.Replace(text, "---", "", 1)).Stdout, "--topic acme.delivery-events")
	require.Contains(t, acls("sources: orders\n---\na: [\n").Stderr, "after the first YAML document is ignored")
	require.Equal(t, acls("sources: orders\n"), acls("---\nsources: orders\n---\n# the end\n"))
	require.Contains(t, clitest.Invoke(t, "status", "--config="+fileWith(t, text)).Stderr, warning, "without brokers")
}

func TestTheAdviceForMissingTopicsCreatesThem(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"rules get", "simulate --events=1", "close D-1 --status=CANCELLED --reason=test"} {
		flags := " --topic-prefix=acme. --kafka-brokers=" + kafkatest.StartBroker(t)

		got := clitest.Invoke(t, strings.Fields(command+flags)...)

		require.Equal(t, 2, got.Code, got.Stderr)
		require.Contains(t, runAdvice(t, got.Stderr).Stdout, "created acme.latest-delivery-table")
	}
}

func TestEveryCommandNamesAnUnreachableAdvertisedAddress(t *testing.T) {
	t.Parallel()
	cluster := kafkatest.Start(t)
	closed := netip.MustParseAddrPort(clitest.FreeAddress(t))
	cluster.ControlKey(kmsg.Metadata.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		response := r.ResponseKind().(*kmsg.MetadataResponse)
		response.ControllerID = 0
		response.Brokers = []kmsg.MetadataResponseBroker{{Host: closed.Addr().String(), Port: int32(closed.Port())}}
		return response, nil, true
	})

	for _, command := range []string{"rules get", "status", "verify", "topics create", "reread"} {
		got := clitest.Invoke(t, append(strings.Fields(command), "--kafka-brokers="+cluster.ListenAddrs()[0])...)

		require.Equal(t, 3, got.Code, got.Stderr)
		require.Regexp(t, "advertised address "+closed.String()+`.*advertised\.listeners.*this network\n$`, got.Stderr)
	}
}

func TestStatusListsAllMissingACLs(t *testing.T) {
	t.Parallel()
	cluster := kafkatest.Start(t, kfake.EnableSASL(), kfake.EnableACLs(), kfake.User("PLAIN", "counter", "secret"))
	flags := []string{
		"--kafka-brokers=" + cluster.ListenAddrs()[0], "--topic-prefix=acme.", "--sources=orders",
		"--kafka-sasl-mechanism=PLAIN", "--kafka-sasl-user=counter", "--kafka-sasl-password-file=" + fileWith(t, "secret"),
	}

	got := clitest.Invoke(t, append([]string{"status"}, flags...)...)

	require.Equal(t, 1, got.Code, got.Stderr)
	grants := runAdvice(t, got.Stderr).Stdout
	for _, resource := range []string{"topic orders", "topic acme.delivery-events", "group acme.latest-delivery"} {
		require.Contains(t, got.Stderr, "Read on "+resource)
		require.Regexp(t, "User:counter .*--operation Read .*--"+resource+"\n", grants)
	}
	rules := clitest.Invoke(t, append([]string{"rules", "get"}, flags...)...)
	require.Regexp(t, `lists the required ACLs\n$`, rules.Stderr)
}
