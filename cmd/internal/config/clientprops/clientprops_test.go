package clientprops

import (
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"
)

func noEnvironment(string) string { return "" }

// values returns the settings of a file without problems. Inline values are in angle brackets.
func values(t *testing.T, text string) map[string]string {
	t.Helper()
	settings, err := Parse([]byte(text), func(name string) string { return map[string]string{"SECRET": "of-environment"}[name] })
	require.NoError(t, err)
	require.Empty(t, settings.Problems)
	found := map[string]string{}
	for name, value := range settings.Values {
		if found[name] = value.Text; value.Inline {
			found[name] = "<" + value.Text + ">"
		}
	}
	return found
}

const (
	scram = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required "
	oauth = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n"
	// bearerModule is followed by its options.
	bearerModule = "sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required "
)

func TestFilesOfPlatforms(t *testing.T) {
	for name, test := range map[string]struct{ file, want string }{
		"Confluent Cloud, API keys": {
			`bootstrap.servers=pkc-1.example.test:9092
security.protocol=SASL_SSL
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username='KEY' password='a/b+c';
sasl.mechanism=PLAIN
schema.registry.url=https://psrc-1.example.test
basic.auth.credentials.source=USER_INFO
basic.auth.user.info=SRKEY:d:e`,
			`kafka-brokers=pkc-1.example.test:9092 kafka-tls-enable=true kafka-sasl-mechanism=PLAIN kafka-sasl-user=KEY kafka-sasl-password-file=<a/b+c>
			schema-registry-url=https://psrc-1.example.test schema-registry-login=BASIC schema-registry-user=SRKEY schema-registry-password-file=<d:e>`,
		},
		"Confluent Cloud, OAuth": {
			oauth + "sasl.oauthbearer.token.endpoint.url=https://id.test/token\n" + bearerModule +
				`clientId='me' clientSecret='s' scope='a b' extension_logicalCluster='lkc-1' extension_identityPoolId='pool-1,pool-2';
schema.registry.url=https://sr.test
schema.registry.bearer.auth.credentials.source=SASL_OAUTHBEARER_INHERIT
bearer.auth.logical.cluster=lsrc-1`,
			`kafka-sasl-mechanism=OAUTHBEARER kafka-sasl-token-url=https://id.test/token kafka-sasl-user=me kafka-sasl-password-file=<s> kafka-sasl-scopes=a,b
			kafka-sasl-extensions=identityPoolId=pool-1,pool-2,logicalCluster=lkc-1 schema-registry-url=https://sr.test schema-registry-token-url=https://id.test/token
			schema-registry-login=OAUTHBEARER schema-registry-user=me schema-registry-password-file=<s> schema-registry-scopes=a,b schema-registry-logical-cluster=lsrc-1 schema-registry-identity-pool=pool-1,pool-2`,
		},
		"Amazon MSK": {
			`security.protocol=SASL_SSL
sasl.mechanism=AWS_MSK_IAM
sasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required awsProfileName="p" awsRoleArn="arn:aws:iam::1:role/r" awsDebugCreds=true;
sasl.client.callback.handler.class=software.amazon.msk.auth.iam.IAMClientCallbackHandler`,
			"kafka-tls-enable=true kafka-sasl-mechanism=AWS_MSK_IAM kafka-aws-profile=p kafka-aws-role-arn=arn:aws:iam::1:role/r",
		},
		"Amazon MSK over OAUTHBEARER": {
			oauth + bearerModule + ";\nsasl.login.callback.handler.class=software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler",
			"kafka-sasl-mechanism=AWS_MSK_IAM",
		},
		"Event Hubs": {
			`security.protocol=SASL_SSL
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="$ConnectionString" password="Endpoint=sb://a/;Key=b=";
compression.type=gzip`,
			"kafka-tls-enable=true kafka-sasl-mechanism=PLAIN kafka-sasl-user=$ConnectionString kafka-sasl-password-file=<Endpoint=sb://a/;Key=b=> kafka-compression=gzip",
		},
		"Google's auth server, librdkafka": {
			"security.protocol=sasl_ssl\nsasl.mechanisms=OAUTHBEARER\nsasl.oauthbearer.method=oidc\nsasl.oauthbearer.token.endpoint.url=localhost:14293",
			"kafka-tls-enable=true kafka-sasl-mechanism=OAUTHBEARER kafka-sasl-token-url=http://localhost:14293",
		},
		"Strimzi OAuth": {
			oauth + "sasl.login.callback.handler.class=io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler\n" + bearerModule +
				`oauth.client.id="me" oauth.client.secret="s" oauth.token.endpoint.uri="https://id.test" oauth.ssl.truststore.location="/t.p12" oauth.ssl.truststore.password="p";`,
			`kafka-sasl-mechanism=OAUTHBEARER kafka-sasl-user=me kafka-sasl-password-file=<s> kafka-sasl-token-url=https://id.test
			kafka-sasl-token-ca-file=/t.p12 kafka-sasl-token-ca-password-file=<p>`,
		},
		"token in a file": {oauth + "sasl.oauthbearer.token.endpoint.url=file:///run/token", "kafka-sasl-mechanism=OAUTHBEARER kafka-sasl-token-file=/run/token"},
		"stores, with a registry": {
			`bootstrap.servers=SSL://a:1, [::1]:2
security.protocol=SSL
ssl.truststore.location=/t.jks
ssl.truststore.password=t
ssl.keystore.type=pkcs12
ssl.keystore.location=/k.p12
ssl.keystore.password=k
ssl.endpoint.identification.algorithm=
ssl.enabled.protocols=TLSv1.3
sasl.mechanism=GSSAPI
schema.registry.url=https://u:p%40@sr.test
schema.registry.ssl.truststore.location=/sr.jks`,
			`kafka-brokers=a:1,[::1]:2 kafka-tls-enable=true kafka-tls-ca-file=/t.jks kafka-tls-ca-password-file=<t> kafka-tls-keystore-file=/k.p12
			kafka-tls-keystore-password-file=<k> kafka-tls-any-host=true kafka-tls-version=1.3
			schema-registry-url=https://sr.test schema-registry-login=BASIC schema-registry-user=u schema-registry-password-file=<p@> schema-registry-ca-file=/sr.jks`,
		},
		"librdkafka, where a backslash is text": {
			`metadata.broker.list=a
security.protocol=sasl_ssl
ssl.ca.location=probe
ssl.certificate.location=c.pem
ssl.key.location=c.key
ssl.key.password=a\tb\
sasl.kerberos.keytab=/k.keytab
sasl.kerberos.principal=me@R`,
			`kafka-brokers=a:9092 kafka-tls-enable=true kafka-tls-cert-file=c.pem kafka-tls-key-file=c.key kafka-tls-key-password-file=<a\tb\>
			kafka-sasl-mechanism=GSSAPI kafka-kerberos-keytab-file=/k.keytab kafka-sasl-user=me@R`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			want := map[string]string{}
			for setting := range strings.FieldsSeq(test.want) {
				name, value, _ := strings.Cut(setting, "=")
				want[name] = value
			}
			require.Equal(t, want, values(t, test.file))
		})
	}
}

func TestAFileMeansTheSameHoweverItWasSaved(t *testing.T) {
	const clean = "bootstrap.servers=a:1\n" + scram + "\\\n  username=\"mé\" \\\n  password=\"p\";\n"
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(clean)
	require.NoError(t, err)
	want := map[string]string{"kafka-brokers": "a:1", "kafka-sasl-mechanism": "SCRAM-SHA-512", "kafka-sasl-user": "mé", "kafka-sasl-password-file": "<p>"}
	for name, text := range map[string]string{
		"clean":              clean,
		"BOM and CRLF":       "\ufeff" + strings.ReplaceAll(clean, "\n", "\r\n"),
		"CR":                 strings.ReplaceAll(clean, "\n", "\r"),
		"UTF-16":             utf16,
		"Latin-1":            strings.ReplaceAll(clean, "é", "\xe9"),
		"Properties.store":   strings.NewReplacer("é", `\u00E9`, `="`, `\="`, "a:1", `a\:1`).Replace(clean),
		"no final line end":  strings.TrimSpace(clean),
		"a final backslash":  strings.TrimSpace(clean) + `\`,
		"padded":             "! comment\n\n  " + strings.NewReplacer("servers=", "servers \t: ", "a:1", "a:1  ").Replace(clean),
		"no-break spaces":    strings.NewReplacer("servers=", "servers\u00a0=\u00a0", "  user", "\u00a0\u00a0user", "d ", "d\u00a0").Replace(clean),
		"the last line wins": "bootstrap.servers=b:2\n" + clean,
	} {
		require.Equal(t, want, values(t, text), name)
	}
}

func TestJAASQuoting(t *testing.T) {
	for written, want := range map[string]string{
		`password=bare-word_1`:            "bare-word_1",
		`password = 'say "hi"; // ok'`:    `say "hi"; // ok`,
		`password="a\\"b\\\\c"`:           `a"b\c`,
		`password="\\101\\t\\q\\477"`:     "A\tq'7",
		`password="\uD83D\uDE00${a:b}"`:   "😀${a:b}",
		`/* password="no" */ password=x`:  "x",
		`password=" padded "`:             " padded ",
		`password="a" password="another"`: "another",
	} {
		require.Equal(t, "<"+want+">", values(t, scram+written+";")[saslPassword], written)
	}
}

func TestPEMOnContinuationLines(t *testing.T) {
	for _, end := range []string{" \\\n  ", "\\\n", `\n`, "\\n\\\n"} {
		text := strings.Join([]string{"-----BEGIN CERTIFICATE-----", "b25l", "LCB0d28=", "-----END CERTIFICATE-----"}, end)
		rest := []byte(values(t, "security.protocol=SSL\nssl.truststore.certificates="+text+end+text)["kafka-tls-ca-file"])
		for range 2 {
			var block *pem.Block
			block, rest = pem.Decode(rest)
			require.Equal(t, "one, two", string(block.Bytes), "%q", end)
		}
	}
}

func TestConfigProviders(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "password"), []byte("of-directory\n"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "secrets"), []byte("db=x\nkafka=of-file\n"), 0o600))
	const providers = `config.providers=file, dir,env
config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
`
	for variable, want := range map[string]string{
		"${file:" + dir + "/secrets:kafka}": "<of-file>", "${dir:" + dir + ":password}": "<of-directory>", "${env:SECRET}": "<of-environment>",
	} {
		require.Equal(t, want, values(t, providers+scram+`password="`+variable+`";`)[saslPassword])
	}
	settings, err := Parse([]byte(providers+scram+`password="${env:UNSET}";`), noEnvironment)
	require.NoError(t, err)
	require.Equal(t, []Problem{{FileSetting, jaasConfig, "config provider env: environment variable UNSET is not set"}}, settings.Problems)
}

func TestUnsupportedPropertiesAreReportedWithoutSecrets(t *testing.T) {
	const ssl, basic = "security.protocol=SSL\n", "basic.auth.user.info=a:hunter2\n"
	const krb5 = "security.protocol=SASL_SSL\nsasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required "
	for text, want := range map[string]string{
		ssl + "ssl.cipher.suites=hunter2":                                      "ssl.cipher.suites: this security setting is not supported",
		ssl + "ssl.crl.location=/crl":                                          "ssl.crl.location: this security",
		ssl + "ssl.keystore.type=PKCS11":                                       `ssl.keystore.type: "PKCS11" is not supported`,
		ssl + "ssl.enabled.protocols=TLSv1.1":                                  "ssl.enabled.protocols: want TLSv1.2 or TLSv1.3",
		ssl + "enable.ssl.certificate.verification=false":                      "enable.ssl.certificate.verification:",
		ssl + "producer.ssl.key.password=hunter2":                              "producer.ssl.key.password: all clients share one connection",
		"ssl.key.password=hunter2":                                             "security.protocol: missing",
		"security.protocol=SSL \\\nssl.key.password=hunter2":                   "security.protocol: the value is not supported",
		"bootstrap.servers=a:1,\\\nssl.key.password=hunter2":                   "bootstrap.servers: want host:port",
		"config.providers=v\nconfig.providers.v.class=Vault":                   "config.providers.v.class: want FileConfigProvider",
		"schema.registry.url=https://me:hunter2/x@sr.test":                     "schema.registry.url: want http",
		"basic.auth.user.info=hunter2":                                         "basic.auth.user.info: want user:password",
		basic + "bearer.auth.credentials.source=OAUTHBEARER":                   "cannot be combined with basic authentication",
		ssl + "ssl.truststore.location=/t \\\nssl.truststore.password=hunter2": "ssl.truststore.location: the value contains another property",
		"schema.registry.request.header.Authorization=hunter2":                 "header.Authorization: this security",
		krb5 + "keyTab=k;":                                                     "want useKeyTab=true",
		"bearer.auth.credentials.source=CUSTOM":                                "bearer.auth.credentials.source:",
		scram + `password="hunter2"`:                                           "sasl.jaas.config: want a semicolon",
		scram + `password="hunter2;`:                                           "sasl.jaas.config: a quote is not closed",
		scram + `password=“hunter2”;`:                                          "sasl.jaas.config: contains typographic quotes",
		scram + `password="a\"hunter2\"b";`:                                    `sasl.jaas.config: want options as name="value"`,
		scram + `password="hunter2" tokenauth="true";`:                         "sasl.jaas.config option tokenauth:",
		scram + "\npassword=\"hunter2\";":                                      "line 4 is not a property",
		scram + "\\ \nusername=me password=hunter2;":                           "line 4 is not a property",
		ssl + "ssl.keystore.key=-----BEGIN X-----\nMIhunter2==":                "line 3 is not a property",
		ssl + `ssl.key.password=\uhunter2`:                                     `\u needs four hexadecimal digits`,
		"\xfe\xed\xfe\xed\x00\x00hunter2":                                      "not a text file",
		strings.Replace(scram, "sasl.mechanism=SCRAM-SHA-512\n", "", 1) + ";":  "does not fit GSSAPI: set sasl.mechanism",
		oauth + "sasl.login.callback.handler.class=com.example.Handler":        `sasl.login.callback.handler.class: "com.example.Handler" is a Java class`,
		oauth + "sasl.oauthbearer.assertion.private.key.passphrase=hunter2":    "sasl.oauthbearer.assertion.private.key.passphrase: this security",
		oauth + "sasl.oauthbearer.token.endpoint.url=https://a:hunter2@b.test": "sasl.oauthbearer.token.endpoint.url: want a URL without credentials",
		oauth + bearerModule + `oauth.refresh.token="hunter2";`:                "sasl.jaas.config option oauth.refresh.token: this security",
	} {
		settings, err := Parse([]byte(text), noEnvironment)
		var said string
		if err != nil {
			said = err.Error()
		} else {
			for _, p := range settings.Problems {
				said += p.Property + ": " + p.Text + "\n"
			}
			said += strings.Join(settings.Ignored, ",")
		}
		require.Contains(t, said, want, text)
		require.NotContains(t, said, "hunter2", text)
	}
}

func TestIgnoredPropertiesAreListed(t *testing.T) {
	settings, err := Parse([]byte("acks=all\nsecurity.protocol=PLAINTEXT\nconsumer.security.protocol=PLAINTEXT\nssl.key.password=x\nisolation.level=read_uncommitted\nkey.serializer=a.B"), noEnvironment)
	require.NoError(t, err)
	require.Empty(t, settings.Values)
	require.Empty(t, settings.Problems)
	require.Equal(t, []string{"acks", "consumer.security.protocol", "isolation.level", "key.serializer"}, settings.Ignored)
	require.Equal(t, []string{"security.protocol=PLAINTEXT does not use ssl.key.password"}, settings.Warnings)
}

func FuzzParse(f *testing.F) {
	f.Add(scram + "\\\r\n username='a' password=\"b\\\\\"\";\nschema.registry.url=https://a:b@c")
	f.Add(oauth + bearerModule + "extension_a=b ssl.truststore.certificates=\"-----BEGIN A----- YQ== -----END A-----\";")
	f.Add("\xff\xfea\x00=\x00\nsasl.password=\\uD83D\\uDE00")
	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, "ConfigProvider") {
			t.Skip("it would read any file")
		}
		settings, err := Parse([]byte(text), noEnvironment)
		if err != nil {
			return
		}
		for name, value := range settings.Values {
			require.NotEmpty(t, value.Text, name)
			require.True(t, value.Inline || !strings.Contains(name, "password"), name)
		}
	})
}

// Any password arrives unchanged if it is escaped for JAAS and then for a properties file.
func FuzzPassword(f *testing.F) {
	f.Add("a\"b\\c; /* = ${x:y} \n\\u0041")
	f.Fuzz(func(t *testing.T, password string) {
		if password == "" || !utf8.ValidString(password) || strings.ContainsAny(password, "\x00\ufeff") {
			t.Skip("not text")
		}
		quoted := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`).Replace(password)
		text := fmt.Sprintf(`%spassword="%s";`, scram, strings.ReplaceAll(quoted, `\`, `\\`))
		require.Equal(t, "<"+password+">", values(t, text)[saslPassword])
	})
}
