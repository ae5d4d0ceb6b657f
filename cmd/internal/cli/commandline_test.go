package cli_test

import (
	"io"
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/cmd/clitest"
	"deliverystat/cmd/internal/cli"
	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

func TestWithoutArgumentsTheHelpIsPrinted(t *testing.T) {
	got := clitest.Invoke(t)

	require.Equal(t, 2, got.Code)
	require.Contains(t, got.Stderr, "Usage: deliverystat")
	require.Equal(t, clitest.Invoke(t, "--help").Stdout, got.Stderr)
}

func TestWrongUsageIsOneLineEach(t *testing.T) {
	testtier.Slow(t)
	dir := t.TempDir()
	path := filepath.Join(dir, "config.yaml")
	clitest.WriteFile(t, path, "kafka:\n  brokers: [a:1]\n  borkers: b:2\nallowed-lateness: soon\ncommit-interval: 50ms\n")
	profile := filepath.Join(dir, "profile.yaml")
	clitest.WriteFile(t, profile, "name: x\ncolour: red\nevent: {delivery_id: id}\n")
	for _, test := range []struct {
		name string
		args string
		want []string
	}{
		{"unknown command", "rules list", []string{
			`unknown command "list". The commands of deliverystat rules are: get, set, unset`,
		}},
		{"unknown flag", "serve --kafka-brokers=a:1 --alowd-lateness=1h", []string{
			`unknown flag --alowd-lateness, did you mean "--allowed-lateness"?`,
		}},
		{"unknown flags beside bad values", "serve --foo 1 --order-by=luck --bar", []string{
			`unknown flag --foo`,
			`unknown flag --bar`,
			`--order-by: "luck" is not one of event-time, sequence`,
			`--kafka-brokers: required: give at least one broker as host:port, or name a configuration file that has it with --config or DELIVERYSTAT_CONFIG`,
		}},
		{"bad values", "serve --allowed-lateness=-1h --roles=processors,coffee --commit-interval=often --stuck-after=DELIVERED=1m", []string{
			`--roles: "coffee" is not one of processors, api, counts`,
			`--commit-interval: want a duration such as 50ms, 30s, 24h, 7d, got "often"`,
			`--kafka-brokers: required: give at least one broker as host:port, or name a configuration file that has it with --config or DELIVERYSTAT_CONFIG`,
			`--allowed-lateness: -1h0m0s is not positive`,
			`--stuck-after: "DELIVERED" is not a live status`,
		}},
		{"an offset as the time zone", "serve --kafka-brokers=a:1 --time-zone=+09:00", []string{
			`--time-zone: want the name of a time zone, such as Asia/Seoul or UTC, got "+09:00"`,
		}},
		{"unsafe lateness", "serve --kafka-brokers=a:1 --allowed-lateness=1h", []string{
			`--allowed-lateness: 1h0m0s does not exceed max-future 10m0s + 1h0m0s (set allow-unsafe to override)`,
		}},
		{"source that is an output", "serve --kafka-brokers=a:1 --topic-prefix=l. --sources=l.delivery-events-dead-letter", []string{
			"--sources: l.delivery-events-dead-letter is written by this deployment: its rejected records would loop forever",
		}},
		{"dimension that is none", "serve --kafka-brokers=a:1 --dimensions=region,colour", []string{
			`--dimensions: "colour" is not one of region, service, store_id`,
		}},
		{"profile that is none", "serve --kafka-brokers=a:1 --profile=nope", []string{
			`--profile: "nope" is neither a built-in profile (built-in, aftership-v4, easypost-v2, korean, uber-direct) nor a readable file: open nope: no such file or directory; ` +
				"deliverystat profile propose derives a profile from your events",
		}},
		{"profile with faults", "serve --profile=" + profile + " --events-format=xml", []string{
			`--kafka-brokers: required: give at least one broker as host:port, or name a configuration file that has it with --config or DELIVERYSTAT_CONFIG`,
			`--profile: ` + profile + `:2: unknown key "colour"; a profile has name, extends, lifecycle, aliases, final, protect, failed_attempts, successful, returns, dimension_labels, delivery_url, attributes, attribute_labels and event`,
			`--profile: ` + profile + `:3: event has no path for status`,
			`--profile: ` + profile + `:3: event has no path for occurred_at`,
			`--events-format: unknown events format "xml", want one of auto, native, debezium-outbox, debezium-change, cloudevents`,
		}},
		{"schema registry without sources", "serve --kafka-brokers=a:1 --schema-registry-url=http://b:8081", []string{
			`--schema-registry-url: applies only to --sources: list the topic there, and set --events-topic to another topic`,
		}},
		{"login for no schema registry", "serve --kafka-brokers=a:1 --schema-registry-user=u --schema-registry-key-file=k", []string{
			`--schema-registry-user: requires --schema-registry-url`,
			`--schema-registry-key-file: requires --schema-registry-url`,
		}},
		{"schema registry that can not be used", "serve --kafka-brokers=a:1 --sources=o --schema-registry-url=b:8081 --schema-registry-user=u --schema-registry-ca-file=" + profile, []string{
			`--schema-registry-url: want http://host:port or https://host:port, got "b:8081"`,
			`--schema-registry-password-file: --schema-registry-user and --schema-registry-password-file must be set together`,
			`--schema-registry-ca-file: no PEM certificate in ` + profile,
		}},
		{"password in an address", "serve --kafka-brokers=a:1 --sources=o --schema-registry-url=https://u:pass@c", []string{
			`--schema-registry-url: must not contain credentials: use --schema-registry-user and --schema-registry-password-file`,
		}},
		{"secret for everybody", "serve --kafka-brokers=a:1 --sources=o --schema-registry-url=http://c --schema-registry-token-file=" + profile, []string{
			`--schema-registry-url: want https (http only on loopback): credentials are sent to this URL`,
		}},
		{"durations in days", "serve --kafka-brokers=a:1 --abandon-after=14d --stuck-after=IN_TRANSIT=3d,CREATED=1d12h --profile=easypost", []string{
			`--stuck-after: "CREATED" is not a live status`,
		}},
		{"statuses of the profile", "serve --kafka-brokers=a:1 --profile=easypost --stuck-after=ASSIGNED=1m", []string{
			`--stuck-after: "ASSIGNED" is not a live status`,
		}},
		{"profile that simulated events do not fit", "simulate --kafka-brokers=a:1 --profile=uber-direct", []string{
			`--profile: uber-direct cannot read simulated events, which use the native format and the built-in statuses`,
		}},
		{"the same in the demo", "demo --profile=aftership", []string{
			`--profile: aftership cannot read simulated events, which use the native format and the built-in statuses`,
		}},
		{"config file", "serve --config=" + path, []string{
			path + `:3: unknown setting "kafka-borkers", did you mean "kafka-brokers"?`,
			`--allowed-lateness: want a duration such as 50ms, 30s, 24h, 7d, got "soon" (from ` + path + `:4)`,
		}},
		{"config file that does not exist", "serve --kafka-brokers=a:1 --config=" + dir + "/none.yaml", []string{
			`--config: reading config file: open ` + dir + `/none.yaml: no such file or directory`,
		}},
		{"login by half", "serve --kafka-brokers=a:1 --kafka-sasl-user=me --kafka-tls-cert-file=c.pem", []string{
			`--kafka-tls-key-file: --kafka-tls-cert-file and --kafka-tls-key-file must be set together`,
			`--kafka-sasl-user: required for PLAIN, SCRAM and --kafka-sasl-token-url; invalid otherwise`,
		}},
		{"files that can not be used, beside a bad value", "serve --kafka-brokers=a:1 --max-future=-1s --kafka-sasl-mechanism=PLAIN --kafka-sasl-user=me" +
			" --kafka-sasl-password-file=/none/password --kafka-tls-ca-file=" + path + " --kafka-tls-cert-file=/none/kafka.crt --kafka-tls-key-file=/none/kafka.key" +
			" --api-token-file=/none/tokens --http-tls-cert-file=/none/http.crt --http-tls-key-file=/none/http.key", []string{
			`--kafka-tls-ca-file: no PEM certificate in ` + path,
			`--kafka-tls-cert-file: open /none/kafka.crt: no such file or directory`,
			`--kafka-sasl-password-file: reading secret: open /none/password: no such file or directory`,
			`--max-future: -1s is negative`,
			`--api-token-file: open /none/tokens: no such file or directory`,
			`--http-tls-cert-file: open /none/http.crt: no such file or directory`,
		}},
		{"what the market can not do", "simulate --kafka-brokers=a:1 --events=10 --deliveries=20 --late=2", []string{
			`--late: 2: not a share from 0 to 1`,
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := clitest.Invoke(t, strings.Fields(test.args)...)

			require.Equal(t, 2, got.Code)
			for i := range test.want {
				test.want[i] = "deliverystat: " + test.want[i]
			}
			require.Equal(t, test.want, got.Lines())
			require.Empty(t, got.Stdout)
		})
	}
}

// One set of flags, as of a file or the environment, fits all commands that talk to Kafka.
func TestCommandsShareTheFlagsOfADeployment(t *testing.T) {
	testtier.Slow(t)
	for _, command := range []string{
		"serve", "serve --max-staleness=5s", "simulate", "topics create", "topics check", "verify", "explain D-1",
		"dead-letters list", "dead-letters replay", "leave --instance-id=one", "archive --to=books",
	} {
		args := strings.Fields(command + " --kafka-brokers=a:1 --kafka-tls-enable --topic-prefix=p. --events-topic=events --key-partitioner=crc32" +
			" --sources=orders,parcels=easypost --events-format=native --profile=built-in")
		var grammar cli.Grammar
		_, err := config.Parse(&grammar, config.Invocation{Args: args, Stdout: t.Output(), Stderr: t.Output()})
		require.NoError(t, err, command)
	}
}

// elsewhere is a listener that names another address than its own.
type elsewhere struct {
	net.Listener
	named net.Addr
}

func (l elsewhere) Addr() net.Addr { return l.named }

// The first broker responds, but nobody does at the address that it names.
func TestBrokersMayBeOutOfReachLater(t *testing.T) {
	testtier.Slow(t)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, l.Close())
	var first string
	kafkatest.Start(t, kfake.ListenFn(func(network, address string) (net.Listener, error) {
		inner, err := net.Listen(network, address)
		if err == nil {
			first = inner.Addr().String()
		}
		return elsewhere{inner, l.Addr()}, err
	}))
	for _, command := range []string{
		"topics check", "topics create", "leave --instance-id=one", "verify", "explain D-1", "dead-letters list", "simulate --events=1", "archive --to=books",
	} {
		t.Run(command, func(t *testing.T) {
			got := clitest.Invoke(t, append(strings.Fields(command), "--kafka-brokers="+first)...)

			require.Equal(t, 3, got.Code, got.Stderr)
			require.Len(t, got.Lines(), 1)
		})
	}
}

// Nobody listens on the address.
func TestCommandsThatEndSayThatThereIsNoBroker(t *testing.T) {
	testtier.Slow(t)
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	address := l.Addr().String()
	require.NoError(t, l.Close())
	for _, command := range []string{"topics check", "topics create", "leave --instance-id=one", "verify", "simulate --events=1"} {
		t.Run(command, func(t *testing.T) {
			got := clitest.Invoke(t, append(strings.Fields(command), "--kafka-brokers="+address)...)

			require.Equal(t, 3, got.Code)
			require.Len(t, got.Lines(), 1)
			require.Contains(t, got.Stderr, "connecting to Kafka at "+address)
		})
	}
}

// Every flag that the contract names is in --help-all, with its environment
// variable.
func TestHelpListsEveryFlag(t *testing.T) {
	for command, flags := range map[string]string{
		"serve": `kafka-brokers kafka-tls-enable kafka-tls-ca-file kafka-tls-cert-file kafka-tls-key-file
			kafka-sasl-mechanism kafka-sasl-user kafka-sasl-password-file session-timeout topic-prefix
			events-topic sources key-partitioner events-format profile order-by allowed-lateness abandon-after
			remember-endings max-future terminal-skew dimensions instance-id state-dir roles standby commit-interval stale-after
			max-staleness stuck-after allow-unsafe accept-new-meaning http-address admin-address
			http-tls-cert-file http-tls-key-file
			api-token-file log-format log-level config`,
		"demo":          "events rate seed http-address admin-address config",
		"simulate":      "events deliveries rate seed duplicates out-of-order late malformed unknown-status clock-skew truth kafka-brokers events-format",
		"topics create": "partitions replication-factor kafka-brokers topic-prefix events-topic",
		"topics check":  "allow-unsafe sources kafka-brokers",
		"leave":         "instance-id sources kafka-brokers topic-prefix",
		"archive":       "to s3-endpoint since accept-other-topic kafka-brokers topic-prefix",
		"profile check": "sample",
		"verify":        "from url kafka-brokers key-partitioner profile",
	} {
		got := clitest.Invoke(t, append(strings.Fields(command), "--help-all")...)
		require.Equal(t, 0, got.Code)
		require.Empty(t, got.Stderr)
		text := strings.Join(strings.Fields(got.Stdout), " ")
		for flag := range strings.FieldsSeq(flags) {
			require.Regexp(t, "--"+regexp.QuoteMeta(flag)+`[ =]`, text, command)
			require.Contains(t, text, config.EnvPrefix+strings.ToUpper(strings.ReplaceAll(flag, "-", "_")), command)
		}
	}
}

func TestACommandFailsIfItCannotPrint(t *testing.T) {
	reader, stdout := io.Pipe()
	require.NoError(t, reader.Close())
	var stderr clitest.Buffer

	code := cli.Run(t.Context(), command.Process{Args: []string{"version"}, Stdout: stdout, Stderr: &stderr})

	require.Equal(t, 1, code)
	require.Equal(t, "deliverystat: printing: io: read/write on closed pipe\n", stderr.String())
}

func TestAnUnknownVariableIsAWarning(t *testing.T) {
	got := clitest.InvokeWith(t, []string{"DELIVERYSTAT_PORT=tcp://10.0.0.1:80", "DELIVERYSTAT_LOG_FORMAT=text", "OTHER=1"}, "version")

	require.Equal(t, 0, got.Code)
	require.Len(t, got.Lines(), 1)
	require.Contains(t, got.Stderr, `level=WARN msg="unknown environment variable has no effect" variable=DELIVERYSTAT_PORT`)
}
