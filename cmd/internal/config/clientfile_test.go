package config_test

import (
	"encoding/base64"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/cmd/internal/config"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
)

// connection is a command with all connection flags.
type connection struct {
	config.Kafka
	config.SchemaRegistry

	Sources []string `default:"orders"`
}

func (c *connection) Check(problems *config.Problems) {
	c.Kafka.Check(problems)
	c.SchemaRegistry.Check(problems)
}

func parseConnection(path string, args ...string) (*connection, *config.Parsed, error) {
	var g struct {
		Run connection `cmd:""`
	}
	parsed, err := config.Parse(&g, config.Invocation{Args: append([]string{"run"}, args...), Env: []string{"DELIVERYSTAT_KAFKA_CONFIG_FILE=" + path}})
	return &g.Run, parsed, err
}

func connectionOf(t *testing.T, properties string, args ...string) (*connection, *sarama.Config) {
	t.Helper()
	c, parsed, err := parseConnection(file(t, properties), args...)
	require.NoError(t, err)
	require.NotContains(t, fmt.Sprint(parsed.Effective()), "hunter2")
	return c, running(t, c.Kafka, slog.New(slog.DiscardHandler))
}

const (
	plainFile = `bootstrap.servers=a:1
security.protocol=SASL_SSL
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="me" password="hunter2";
`
	keystoreFile = `bootstrap.servers=a:1
security.protocol=SSL
ssl.keystore.location=../../../internal/tlsconfig/testdata/client.jks
ssl.keystore.password=store-secret
ssl.key.password=key-secret
`
	googleFile = `bootstrap.servers=a:1
security.protocol=SASL_SSL
sasl.mechanism=OAUTHBEARER
sasl.login.callback.handler.class=com.google.cloud.hosted.kafka.auth.GcpLoginCallbackHandler
`
)

func TestFlagsOverrideTheClientFile(t *testing.T) {
	other := file(t, "other\n")
	for args, want := range map[string]string{
		"":                                     "[a:1] tls=true PLAIN me hunter2",
		"--kafka-brokers=b:2":                  "[b:2] tls=true PLAIN me hunter2",
		"--kafka-brokers=":                     "[a:1] tls=true PLAIN me hunter2",
		"--kafka-tls-enable=false":             "[a:1] tls=false PLAIN me hunter2",
		"--kafka-sasl-user=you":                "[a:1] tls=true PLAIN you hunter2",
		"--kafka-sasl-password-file=" + other:  "[a:1] tls=true PLAIN me other",
		"--kafka-sasl-mechanism=":              "[a:1] tls=true",
		"--kafka-sasl-mechanism=SCRAM-SHA-256": "[a:1] tls=true SCRAM-SHA-256 me hunter2",
		"--kafka-sasl-mechanism=OAUTHBEARER --kafka-sasl-token-file=" + other: "[a:1] tls=true OAUTHBEARER",
	} {
		c, s := connectionOf(t, plainFile, strings.Fields(args)...)
		got := fmt.Sprintf("%v tls=%t %s %s %s", c.KafkaBrokers, kafka.UsesTLS(s), s.Net.SASL.Mechanism, s.Net.SASL.User, s.Net.SASL.Password)
		require.Equal(t, want, strings.TrimSpace(got), args)
	}

	cert, key := keyPair(t)
	_, s := connectionOf(t, keystoreFile, "--kafka-tls-cert-file="+file(t, cert), "--kafka-tls-key-file="+file(t, key))
	pair, err := kafka.DialerOf(s).TLS().GetClientCertificate(nil)
	require.NoError(t, err)
	require.Equal(t, cert, pemOf(pair.Certificate[0]))
}

func TestAProblemOfTheClientFileStandsUntilAFlagReplacesItsSetting(t *testing.T) {
	const registry = plainFile + "schema.registry.url=https://sr.test\n"
	const badRegistry = registry + "bearer.auth.credentials.source=CUSTOM"
	for _, test := range []struct{ properties, args, want string }{
		{googleFile, "", "FILE: sasl.login.callback.handler.class: Google's Java class cannot be loaded"},
		{googleFile, "--kafka-sasl-token-url=http://localhost:14293", ""},
		{plainFile + "ssl.cipher.suites=X", "--kafka-brokers=b:2 --kafka-tls-enable", "FILE: ssl.cipher.suites:"},
		{plainFile + "ssl.enabled.protocols=TLSv1", "--kafka-tls-enable", "FILE: ssl.enabled.protocols:"},
		{badRegistry, "--schema-registry-url=https://other.test", "FILE: bearer.auth.credentials.source:"},
		{badRegistry, "--schema-registry-url=", ""},
		{badRegistry, "--sources=", ""},
		{plainFile + "ssl.truststore.location=/none", "", "--kafka-tls-ca-file: open /none: no such file or directory (from ssl.truststore.location in FILE)"},
		{keystoreFile + "ssl.key.password=hunter2", "", "the key's password is missing or wrong: check ssl.key.password (from ssl.keystore.location in FILE)"},
		{plainFile + "schema.registry.url=http://sr.test\nbasic.auth.user.info=me:hunter2", "", "want https"},
		{registry + "bearer.auth.credentials.source=SASL_OAUTHBEARER_INHERIT", "", "inheriting requires the SASL mechanism OAUTHBEARER"},
		{registry + "basic.auth.credentials.source=SASL_INHERIT", "", ""},
		{registry + "basic.auth.credentials.source=SASL_INHERIT", "--kafka-sasl-mechanism=OAUTHBEARER --kafka-sasl-token-url=http://localhost:1", "requires the SASL mechanism PLAIN or SCRAM"},
		{registry + "bearer.auth.credentials.source=OAUTHBEARER\nbearer.auth.client.id=a\nbearer.auth.client.secret=hunter2", "", "--schema-registry-token-url: required"},
		{registry + "basic.auth.user.info=me:hunter2", "--schema-registry-token-url=https://id.test", "is for basic authentication"},
		{plainFile + "ssl.truststore.location=/none", "--kafka-tls-ca-file=", ""},
		{"acks=all", "", "(or set bootstrap.servers in FILE)"},
		{"{\"password\": \"hunter2\"}", "", "--kafka-config-file FILE: line 1 is not a property"},
	} {
		path := file(t, test.properties)
		_, _, err := parseConnection(path, strings.Fields(test.args)...)
		if test.want == "" {
			require.NoError(t, err, test.args)
			continue
		}
		require.ErrorContains(t, err, strings.ReplaceAll(test.want, "FILE", path))
		require.NotContains(t, err.Error(), "hunter2")
		require.NotContains(t, err.Error(), "\n", "one mistake is one line")
	}
}

func TestTuningPropertiesAreListedAndTwoApply(t *testing.T) {
	c, parsed, err := parseConnection(file(t, plainFile+"linger.ms=5\nisolation.level=read_uncommitted\nclient.rack=zone-a\ncompression.type=gzip"))
	require.NoError(t, err)
	require.Equal(t, []string{"isolation.level", "linger.ms"}, parsed.IgnoredProperties)
	s := running(t, c.Kafka, slog.New(slog.DiscardHandler))
	require.Equal(t, []any{"zone-a", sarama.CompressionGZIP, sarama.ReadCommitted}, []any{s.RackID, s.Producer.Compression, s.Consumer.IsolationLevel})
}

func TestCredentialsInTheClientFileAreReloaded(t *testing.T) {
	cluster := kafkatest.Start(t, kfake.EnableSASL(), kfake.Superuser("SCRAM-SHA-512", "new", "hunter2"))
	const common = "bootstrap.servers=a:1\nsecurity.protocol=sasl_plaintext\nsasl.mechanisms=SCRAM-SHA-512\n"
	c, s := connectionOf(t, common+"sasl.username=old\nsasl.password=revoked")

	for _, content := range []string{common + "sasl.username=new\nsasl.password=hunter2", common, "", strings.Replace(common, "a:1", "b:2", 1) + "sasl.username=b\nsasl.password=for-b"} { // the others keep the first
		require.NoError(t, os.WriteFile(c.KafkaConfigFile, []byte(content), 0o600))
		connected, err := kafka.Connect(cluster.ListenAddrs(), s, "any")
		require.NoError(t, err)
		require.NoError(t, connected.Close())
	}
}

// The stand-in is both the token endpoint and the schema registry, behind a private CA.
func TestConfluentCloudWithOAuthNeedsOneToken(t *testing.T) {
	var issued atomic.Int32
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if id, secret, _ := r.BasicAuth(); r.URL.Path == "/token" {
			_, _ = fmt.Fprintf(w, `{"access_token":"%d-%s-%s-%s","expires_in":3600}`, issued.Add(1), id, secret, r.FormValue("scope"))
			return
		}
		_, _ = fmt.Fprintf(w, "[%q,%q,%q]", r.Header.Get("Authorization"), r.Header.Get("target-sr-cluster"), r.Header.Get("Confluent-Identity-Pool-Id"))
	}))
	t.Cleanup(server.Close)
	properties := fmt.Sprintf(`bootstrap.servers=a:1
security.protocol=SASL_SSL
sasl.mechanism=OAUTHBEARER
sasl.oauthbearer.token.endpoint.url=%[1]s/token
sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required clientId="me" clientSecret="hunter2" scope="kafka" \
  extension_logicalCluster="lkc-1" extension_identityPoolId="pool-1,pool-2" ssl.truststore.location="%[2]s";
schema.registry.url=%[1]s
schema.registry.ssl.truststore.location=%[2]s
bearer.auth.credentials.source=SASL_OAUTHBEARER_INHERIT
bearer.auth.logical.cluster=lsrc-1
`, server.URL, file(t, pemOf(server.Certificate().Raw)))

	for args, want := range map[string]string{"": "1-me-hunter2-kafka", "--kafka-sasl-user=you --kafka-sasl-password-file=" + file(t, "other"): "1-you-other-kafka"} {
		issued.Store(0)
		c, first := connectionOf(t, properties, strings.Fields(args)...)
		registry, err := c.SchemaClient(slog.New(slog.DiscardHandler))
		require.NoError(t, err)

		seen, err := registry.Subjects(t.Context())
		require.NoError(t, err)
		require.Equal(t, []string{"Bearer " + want, "lsrc-1", "pool-1,pool-2"}, seen)
		for _, s := range []*sarama.Config{first, running(t, c.Kafka, slog.New(slog.DiscardHandler))} {
			got, err := s.Net.SASL.TokenProvider.Token()
			require.NoError(t, err)
			require.Equal(t, &sarama.AccessToken{Token: want, Extensions: map[string]string{"logicalCluster": "lkc-1", "identityPoolId": "pool-1,pool-2"}}, got)
		}
	}
}

func TestMSKIsOAuthBearerOverTLS(t *testing.T) {
	for name, value := range map[string]string{
		"AWS_EC2_METADATA_DISABLED": "true", "AWS_ACCESS_KEY_ID": "MADEUP", "AWS_SECRET_ACCESS_KEY": "made-up", "AWS_PROFILE": "",
		"AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull,
	} {
		t.Setenv(name, value)
	}
	_, s := connectionOf(t, "bootstrap.servers=a:1", "--kafka-sasl-mechanism=AWS_MSK_IAM", "--kafka-aws-region=eu-west-1")

	require.NoError(t, s.Validate())
	require.True(t, kafka.UsesTLS(s))
	require.EqualValues(t, sarama.SASLTypeOAuth, s.Net.SASL.Mechanism)
	signed, err := base64.RawURLEncoding.DecodeString(token(t, s))
	require.NoError(t, err)
	require.Regexp(t, `^https://kafka\.eu-west-1\.amazonaws\.com/\?.*X-Amz-Credential=MADEUP`, string(signed))
}

func TestAuthenticationMistakesAreReportedAtStartup(t *testing.T) {
	realms := "--kafka-sasl-mechanism=GSSAPI --kafka-kerberos-config-file=" + file(t, "[libdefaults]\ndefault_realm = R\n")
	bearer := "--kafka-sasl-mechanism=OAUTHBEARER --kafka-sasl-token-file=" + file(t, "hunter2")
	for args, want := range map[string]string{
		"--kafka-sasl-mechanism=GSSAPI --kafka-kerberos-config-file=/none":                     "--kafka-kerberos-config-file: ",
		realms + " --kafka-kerberos-keytab-file=" + file(t, "\x05\x02\x00\x00\x01\x00hunter2"): "not a valid keytab",
		realms + " --kafka-sasl-password-file=" + file(t, "hunter2"):                           "want the Kerberos principal",
		"--kafka-kerberos-keytab-file=k":                                                       "must be GSSAPI",
		"--kafka-aws-role-arn=a":                                                               "must be AWS_MSK_IAM",
		bearer + " --kafka-sasl-extensions=logical-cluster=1":                                  "--kafka-sasl-extensions: want name=value",
		"--kafka-tls-keystore-file=k --kafka-tls-cert-file=c":                                  "cannot be combined",
		"--kafka-tls-key-password-file=p":                                                      "requires --kafka-tls-key-file",
		"--schema-registry-url=https://sr.test --schema-registry-token-url=https://id.test":    "requires --schema-registry-user",
	} {
		_, _, err := parseConnection("", append(strings.Fields(args), "--kafka-brokers=a:1")...)
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "hunter2")
	}
}

func TestKerberosKeepsTheLastValidKeytab(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("snapshots need Linux")
	}
	keys := keytab.New()
	require.NoError(t, keys.AddEntry("me", "R", "made-up", time.Now(), 1, etypeID.AES128_CTS_HMAC_SHA1_96))
	content, err := keys.Marshal()
	require.NoError(t, err)
	path := file(t, string(content))
	args := []string{"--kafka-sasl-mechanism=GSSAPI", "--kafka-kerberos-config-file=" + file(t, "[libdefaults]\ndns_canonicalize_hostname = fallback\n"), "--kafka-kerberos-keytab-file=" + path}
	_, _, err = parseConnection("", append(args, "--kafka-brokers=a:1", "--kafka-sasl-user=you@R")...)
	require.ErrorContains(t, err, "it has no key for you@R, only for me@R")
	_, s := connectionOf(t, "bootstrap.servers=a:1", args...)
	require.Equal(t, "me", s.Net.SASL.GSSAPI.Username)
	cluster := kafkatest.Start(t)

	require.NoError(t, keys.AddEntry("me", "R", "rotated", time.Now(), 2, etypeID.AES128_CTS_HMAC_SHA1_96))
	rotated, err := keys.Marshal()
	require.NoError(t, err)

	for _, step := range [][2][]byte{{content[:len(content)-2], content}, {nil, content}, {rotated, rotated}} {
		require.NoError(t, os.WriteFile(path, step[0], 0o600))
		connection, err := s.Net.Proxy.Dialer.Dial("tcp", cluster.ListenAddrs()[0])
		require.NoError(t, err)
		require.NoError(t, connection.Close())
		inUse, err := os.ReadFile(s.Net.SASL.GSSAPI.KeyTabPath)
		require.NoError(t, err)
		require.Equal(t, step[1], inUse)
		_, err = sarama.NewKerberosClient(&s.Net.SASL.GSSAPI)
		require.NoError(t, err)
	}
}

// The SCRAM library would quote it.
func TestAnInvalidSCRAMPasswordStaysOutOfTheError(t *testing.T) {
	_, s := connectionOf(t, strings.NewReplacer("=PLAIN", "=SCRAM-SHA-256", "hunter2", `hunter2\u0007`).Replace(plainFile))
	err := s.Net.SASL.SCRAMClientGeneratorFunc().Begin("", "", "")
	require.ErrorContains(t, err, "SASLprep")
	require.NotContains(t, err.Error(), "hunter2")
}
