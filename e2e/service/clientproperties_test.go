//go:build e2e

package service_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// Every secret of these tests contains secretMark, so that one search finds any of them.
const (
	secretMark    = "swordfish"
	storePassword = secretMark + "-store"
	keyPassword   = secretMark + "-key"
)

func runProgram(t *testing.T, argv ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).CombinedOutput()
	require.NoError(t, err, "%v\n%s", argv, out)
	return string(out)
}

func keytool(t *testing.T, store string, args ...string) {
	t.Helper()
	kind := map[string]string{".jks": "JKS", ".p12": "PKCS12"}[filepath.Ext(store)]
	runProgram(t, append([]string{"keytool", "-J-XX:TieredStopAtLevel=1", "-noprompt", "-keystore", store, "-storetype", kind, "-storepass", storePassword}, args...)...)
}

// writeTruststore returns the properties of a store with the broker's CA, made by keytool.
func writeTruststore(t *testing.T, s *harness.SecuredBroker, extension string) string {
	t.Helper()
	store := filepath.Join(t.TempDir(), "trust"+extension)
	keytool(t, store, "-importcert", "-alias", "CARoot", "-file", s.WriteFile("authority.pem", s.Authority.PEM))
	return fmt.Sprintf("ssl.truststore.location=%s\nssl.truststore.password=%s\n", store, storePassword)
}

// writeCacerts is truststore in the format of JDK 18 and later, which has no password, with the one that files still name. It
// also has an unrelated certificate with a negative serial number.
func writeCacerts(t *testing.T, s *harness.SecuredBroker) string {
	t.Helper()
	store, old := filepath.Join(t.TempDir(), "cacerts.p12"), filepath.Join(t.TempDir(), "old.pem")
	runProgram(t, "openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", old+".key", "-out", old, "-subj", "/CN=old", "-set_serial", "-5")
	for alias, file := range map[string]string{"CARoot": s.WriteFile("authority.pem", s.Authority.PEM), "old": old} {
		keytool(t, store, "-J-Dkeystore.pkcs12.certProtectionAlgorithm=NONE", "-J-Dkeystore.pkcs12.macAlgorithm=NONE", "-importcert", "-alias", alias, "-file", file)
	}
	return "ssl.truststore.location=" + store + "\nssl.truststore.password=changeit\n"
}

func scramLogin(user string) string {
	return "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\n" +
		fmt.Sprintf("sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=%q password=%q;\n", user, secretMark)
}

// writeKeystore follows Kafka's manual: a key pair, a signing request, then the CA and the signed
// certificate. It returns the store's properties.
func writeKeystore(t *testing.T, s *harness.SecuredBroker, user, extension, password string) string {
	t.Helper()
	store, request := filepath.Join(t.TempDir(), "client"+extension), filepath.Join(t.TempDir(), "request")
	key := []string{"-alias", "client", "-keypass", password}
	keytool(t, store, append(key, "-genkeypair", "-keyalg", "RSA", "-dname", "CN="+user)...)
	keytool(t, store, append(key, "-certreq", "-file", request)...)
	text, err := os.ReadFile(request)
	require.NoError(t, err)
	signed, err := s.Authority.Sign(text)
	require.NoError(t, err)
	keytool(t, store, "-importcert", "-alias", "CARoot", "-file", s.WriteFile("authority.pem", s.Authority.PEM))
	keytool(t, store, append(key, "-importcert", "-file", s.WriteFile(user+".crt", signed))...)
	return fmt.Sprintf("ssl.keystore.location=%s\nssl.keystore.password=%s\nssl.key.password=%s\n", store, storePassword, password)
}

// deploymentOf returns a deployment whose commands all connect by the file alone, as user.
func deploymentOf(t *testing.T, s *harness.SecuredBroker, user, file string) *harness.Deployment {
	t.Helper()
	allowAll(t, s, user)
	d := harness.NewDeploymentOn(t, s.Cluster)
	d.Flags = []string{"--kafka-brokers=", "--kafka-config-file=" + file} // the first takes back the harness's own
	return d
}

func allowAll(t *testing.T, s *harness.SecuredBroker, user string) {
	t.Helper()
	for _, kind := range []string{"Topic", "Group", "TransactionalId"} {
		require.NoError(t, s.Client.Allow(t.Context(), kafka.Permission{User: user, Operation: "All", Kind: kind, Name: "*"}))
	}
}

// requireActed requires that the broker has seen user commit a transaction of a replica.
func requireActed(t *testing.T, s *harness.SecuredBroker, user string) {
	t.Helper()
	decisions, err := s.Decisions()
	require.NoError(t, err)
	require.True(t, slices.ContainsFunc(decisions, func(d broker.Decision) bool { return d.User == user && d.Allowed && d.Request == "EndTxn" }), user)
}

// requireNoSecret searches the log of a replica and its /config.
func requireNoSecret(t *testing.T, r *replica.Replica) {
	t.Helper()
	response, err := r.GetAdmin(t.Context(), "/config")
	require.NoError(t, err)
	config := response.Body
	require.Contains(t, string(config), "kafka-config-file")
	log, err := os.ReadFile(r.LogFile())
	require.NoError(t, err)
	for _, secret := range []string{secretMark, "PRIVATE KEY", "eyJ"} { // the last begins every JWT
		require.NotContains(t, string(config)+string(log), secret)
	}
}

// continued writes PEM text as Kafka's manual does: on continuation lines.
func continued(pem []byte) string {
	return strings.ReplaceAll(strings.TrimSpace(string(pem)), "\n", " \\\n  ") + "\n"
}

// The file with which Kafka's console tools connect is all that the commands need.
func TestClientPropertiesOfTheConsoleTools(t *testing.T) {
	t.Parallel()
	kdc, err := broker.StartKDC(t.Context(), t.TempDir())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, kdc.Close()) })
	s := harness.StartSecuredWith(t, time.Hour, kdc)
	endpoint, err := s.Issuer.ServeTLS(s.Authority)
	require.NoError(t, err)
	t.Cleanup(endpoint.Close)
	jars, err := broker.Jars(t.Context())
	require.NoError(t, err)
	inlineCA := "ssl.truststore.type=PEM\nssl.truststore.certificates=" + continued(s.Authority.PEM)
	const krb5 = "security.protocol=SASL_SSL\nsasl.kerberos.service.name=kafka\nsasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required "

	for _, login := range []struct {
		user, address string
		properties    func(t *testing.T, user string) string
	}{
		{"scram", s.Login, func(t *testing.T, user string) string {
			require.NoError(t, s.Client.CreateUser(t.Context(), user, secretMark+` "\;=#${a:b}`))
			return strings.ReplaceAll(writeTruststore(t, s, ".jks")+`# saved on Windows
security.protocol = SASL_SSL
sasl.mechanism : SCRAM-SHA-512
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \
    username='scram' /* of the platform team */ \
    password="\u0073wordfish \\"\\\\;=#${a:b}";
`, "\n", "\r\n")
		}},
		{"common-name", s.CommonName, func(t *testing.T, user string) string {
			require.NoError(t, s.Client.CreateUser(t.Context(), user, secretMark))
			return writeCacerts(t, s) + "ssl.client.auth=none\n" + scramLogin(user)
		}},
		{"pkcs12", s.Mutual, func(t *testing.T, user string) string {
			return "security.protocol=SSL\n" + writeTruststore(t, s, ".p12") + writeKeystore(t, s, user, ".p12", storePassword)
		}},
		{"jks", s.Mutual, func(t *testing.T, user string) string {
			return "security.protocol=SSL\n" + writeTruststore(t, s, ".jks") + writeKeystore(t, s, user, ".jks", keyPassword)
		}},
		{"encrypted-pem", s.Mutual, func(t *testing.T, user string) string {
			certificate, key, err := s.Authority.Issue(user)
			require.NoError(t, err)
			encrypted := runProgram(t, "openssl", "pkcs8", "-topk8", "-v1", "PBE-SHA1-3DES", "-in", s.WriteFile("plain.key", key), "-passout", "pass:"+keyPassword)
			return "security.protocol=SSL\n" + inlineCA + "ssl.keystore.type=PEM\nssl.key.password=" + keyPassword +
				"\nssl.keystore.certificate.chain=" + continued(certificate) + "ssl.keystore.key=" + continued([]byte(encrypted))
		}},
		{"oauth", s.Login, func(_ *testing.T, user string) string {
			return inlineCA + fmt.Sprintf(`security.protocol=SASL_SSL
sasl.mechanism=OAUTHBEARER
sasl.login.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler
sasl.oauthbearer.token.endpoint.url=%s
sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required \
  clientId="%s" clientSecret="%s" scope="kafka" extension_logicalCluster="lkc-1" \
  ssl.truststore.type="PEM" ssl.truststore.location="%s";
`, endpoint.URL, user, harness.ClientSecret, s.WriteFile("authority.pem", s.Authority.PEM))
		}},
		{"keytab", s.Kerberos, func(t *testing.T, user string) string {
			keytab, err := kdc.Keytab(t.Context(), user)
			require.NoError(t, err)
			return inlineCA + krb5 + fmt.Sprintf(`useKeyTab=true storeKey=true keyTab="%s" principal="%s@%s";`, keytab, user, broker.Realm)
		}},
		{"alias", strings.Replace(s.Kerberos, "localhost", "127.0.0.1", 1), func(t *testing.T, user string) string {
			keytab, err := kdc.Keytab(t.Context(), user)
			require.NoError(t, err)
			return inlineCA + "client.dns.lookup=resolve_canonical_bootstrap_servers_only\n" + krb5 +
				fmt.Sprintf(`useKeyTab=true storeKey=true keyTab="%s" principal="%s@%s";`, keytab, user, broker.Realm)
		}},
		{"kinit", s.Kerberos, func(t *testing.T, user string) string {
			cache, err := kdc.TicketCache(t.Context(), user)
			require.NoError(t, err)
			return inlineCA + krb5 + fmt.Sprintf(`useTicketCache=true ticketCache="%s";`, cache)
		}},
	} {
		t.Run(login.user, func(t *testing.T) {
			file := s.WriteFile(login.user+".properties", []byte("bootstrap.servers="+login.address+"\nacks=all\n"+login.properties(t, login.user)))
			d := deploymentOf(t, s, login.user, file)
			if strings.HasSuffix(login.address, strings.TrimPrefix(s.Kerberos, "localhost")) { // Java too has this setting outside the file
				d.Flags = append(d.Flags, "--kafka-kerberos-config-file="+kdc.Config())
			}

			d.CreateTopics("--partitions=2")
			listed := runProgram(t, "java", "-XX:TieredStopAtLevel=1", "-Djava.security.krb5.conf="+kdc.Config(),
				"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls="+endpoint.URL, "-cp", jars,
				"org.apache.kafka.tools.TopicCommand", "--bootstrap-server", login.address, "--command-config", file, "--list")
			require.Contains(t, listed, d.Events())
			issued := s.Issuer.Issued()
			one := d.Serve("one", "--log-level=debug")
			harness.AwaitReady(t, one)
			require.LessOrEqual(t, s.Issuer.Issued()-issued, int64(1), "all clients of a replica share one token")

			d.RequireExact(d.Simulate("--events=2000", "--deliveries=300", "--seed=8").Wait(t), one)
			requireActed(t, s, login.user)
			requireNoSecret(t, one)
		})
	}

	check := func(t *testing.T, properties string) replica.Result {
		t.Helper()
		d := harness.NewDeploymentOn(t, s.Cluster)
		return d.Run([]string{"topics", "create"}, "--kafka-brokers=", "--kafka-config-file="+s.WriteFile("check.properties", []byte(properties)), "--replication-factor=1", "--dry-run")
	}
	t.Run("a common name is verified", func(t *testing.T) {
		rejected := check(t, "bootstrap.servers="+strings.Replace(s.CommonName, "localhost", "127.0.0.1", 1)+"\n"+inlineCA+scramLogin("common-name"))
		require.Equal(t, 3, rejected.ExitCode)
		require.Contains(t, rejected.Stderr, "must match the brokers' certificates")
	})
	// Only Strimzi's login handler sends an audience, and Kafka's tools do not have it.
	t.Run("an audience", func(t *testing.T) {
		allowAll(t, s, broker.MultiAudienceClient)
		properties := inlineCA + fmt.Sprintf(`bootstrap.servers=%s
security.protocol=SASL_SSL
sasl.mechanism=OAUTHBEARER
sasl.login.callback.handler.class=io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler
sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required oauth.token.endpoint.uri="%s" \
  oauth.client.id="%s" oauth.client.secret="%s" oauth.access.token.is.jwt="true" oauth.max.token.expiry.seconds="600" \
  oauth.enable.metrics="false" oauth.config.id="one" oauth.include.accept.header="false"`, s.Login, s.Issuer.TokenURL(), broker.MultiAudienceClient, harness.ClientSecret)
		rejected := check(t, properties+";")
		require.Equal(t, 3, rejected.ExitCode)
		require.Contains(t, rejected.Stderr, "check --kafka-sasl-audience")
		accepted := check(t, properties+` oauth.audience="kafka";`)
		require.Zero(t, accepted.ExitCode, accepted.Stderr)
	})
	t.Run("Kerberos password", func(t *testing.T) {
		require.NoError(t, kdc.Password(t.Context(), "typed", secretMark))
		flags := []string{
			"--kafka-brokers=" + s.Kerberos, s.CAFlag(), "--kafka-sasl-mechanism=GSSAPI", "--kafka-sasl-user=typed",
			"--kafka-kerberos-config-file=" + kdc.Config(), "--replication-factor=1", "--allow-unsafe", "--dry-run",
		}
		allowAll(t, s, "typed")
		d := harness.NewDeploymentOn(t, s.Cluster)
		d.MustRun([]string{"topics", "create"}, append(flags, "--kafka-sasl-password-file="+s.WriteFile("right", []byte(secretMark)))...)
		rejected := d.Run([]string{"topics", "create"}, append(flags, "--kafka-sasl-password-file="+s.WriteFile("wrong", []byte(secretMark+"!")))...)
		require.Equal(t, 3, rejected.ExitCode)
		require.Contains(t, rejected.Stderr, "Kerberos authentication failed: check --kafka-sasl-user")
		require.NotContains(t, rejected.Stderr, secretMark)
	})
}

// The broker ends each session after two seconds, so that only the current credentials keep a
// replica counting.
func TestCredentialsChangeUnderLoad(t *testing.T) {
	t.Parallel()
	s := harness.StartSecuredWith(t, 4*time.Second, nil, "connections.max.reauth.ms=2000")
	authority := s.WriteFile("authority.pem", s.Authority.PEM)
	common := "bootstrap.servers=" + s.Login + "\nsecurity.protocol=sasl_ssl\nssl.ca.location=" + authority + "\n"
	underLoad := func(t *testing.T, user, file string, change func()) {
		t.Helper()
		allowAll(t, s, user)
		d := harness.NewDeploymentOn(t, s.Cluster)
		d.CreateTopics()
		one := d.Serve("one", "--kafka-brokers=", "--kafka-config-file="+file, "--log-level=debug")
		harness.AwaitReady(t, one)
		simulation := d.Simulate("--events=30000", "--deliveries=5000", "--seed=9", "--rate=2000")
		waitProduced(d, 4000)
		change()
		d.RequireExact(simulation.Wait(t), one)
		requireNoSecret(t, one)
	}

	t.Run("SCRAM", func(t *testing.T) {
		write := func(user, password string) string {
			require.NoError(t, s.Client.CreateUser(t.Context(), user, password))
			return s.WriteFile("scram.properties", fmt.Appendf(nil, "%ssasl.mechanisms=SCRAM-SHA-512\nsasl.username=%s\nsasl.password=%s\n", common, user, password))
		}
		underLoad(t, "before", write("before", secretMark+`\1`), func() {
			allowAll(t, s, "after")
			write("after", secretMark+`\2`)
			require.NoError(t, s.Client.CreateUser(t.Context(), "before", "revoked"))
		})
		requireActed(t, s, "after")
	})

	t.Run("tokens without expires_in", func(t *testing.T) {
		endpoint, err := s.Issuer.ServeTLS(s.Authority)
		require.NoError(t, err)
		t.Cleanup(endpoint.Close)
		underLoad(t, "client", s.WriteFile("oauth.properties", fmt.Appendf(nil, `%ssasl.mechanisms=OAUTHBEARER
sasl.oauthbearer.method=oidc
sasl.oauthbearer.token.endpoint.url=%s
sasl.oauthbearer.client.id=client
sasl.oauthbearer.client.secret=%s
https.ca.location=%s
`, common, endpoint.URL, harness.ClientSecret, authority)), func() {})
	})
}
