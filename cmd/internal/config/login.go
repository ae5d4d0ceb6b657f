package config

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"

	"deliverystat/kafka/oauth"
)

const (
	oauthBearer = "OAUTHBEARER"
	gssapi      = "GSSAPI"
	mskIAM      = "AWS_MSK_IAM"
)

func takesPassword(mechanism string) bool {
	return mechanism == "PLAIN" || strings.HasPrefix(mechanism, "SCRAM-")
}

// checkLogin reports inconsistent SASL settings.
func (k *Kafka) checkLogin(problems *Problems) {
	mechanism, endpoint := k.KafkaSASLMechanism, k.KafkaSASLTokenURL
	user, password := k.KafkaSASLUser != "", k.client.has("kafka-sasl-password-file", k.KafkaSASLPasswordFile)
	token := k.client.has("kafka-sasl-token-file", k.KafkaSASLTokenFile)
	// A token server beside the process, such as Google's, asks for no credentials. It saves Google's SDK.
	required := takesPassword(mechanism) || mechanism == oauthBearer && endpoint != "" && (user || password || !onLoopback(endpoint))
	if mechanism != gssapi {
		const rule = "required for PLAIN, SCRAM and --kafka-sasl-token-url%s; invalid otherwise"
		if required != user {
			problems.Add("kafka-sasl-user", rule, k.orInFile("sasl.jaas.config"))
		}
		if required != password {
			problems.Add("kafka-sasl-password-file", rule, k.orInFile("sasl.jaas.config"))
		}
	}
	for _, only := range []struct {
		mechanism, flags string
		given            bool
	}{
		{oauthBearer, "--kafka-sasl-token-file and --kafka-sasl-token-url", token || endpoint != ""},
		{oauthBearer, "--kafka-sasl-extensions", len(k.KafkaSASLExtensions) > 0},
		{gssapi, "the --kafka-kerberos flags", k.KafkaKerberosKeytabFile != "" || k.KafkaKerberosConfigFile != ""},
		{mskIAM, "the --kafka-aws flags", k.KafkaAWSRegion != "" || k.KafkaAWSRoleARN != ""},
	} {
		if only.given && mechanism != only.mechanism {
			problems.Add("kafka-sasl-mechanism", "must be %s for %s", only.mechanism, only.flags)
		}
	}
	if k.KafkaSASLTokenCAFile != "" && endpoint == "" {
		problems.Add("kafka-sasl-token-ca-file", "requires --kafka-sasl-token-url")
	}
	if k.KafkaSASLAudience != "" && endpoint == "" {
		problems.Add("kafka-sasl-audience", "requires --kafka-sasl-token-url")
	}
	if mechanism != oauthBearer {
		return
	}
	if token == (endpoint != "") {
		problems.Add("kafka-sasl-token-url", "%s requires either --kafka-sasl-token-file or --kafka-sasl-token-url%s", oauthBearer, k.orInFile("sasl.oauthbearer.token.endpoint.url"))
	}
	if endpoint != "" && !confidential(endpoint) {
		problems.Add("kafka-sasl-token-url", "want https (http only on loopback): credentials are sent to this URL")
	}
}

// confidential reports whether what is sent to raw is encrypted, or stays on this machine.
func confidential(raw string) bool {
	u, err := url.Parse(raw)
	return err == nil && u.Hostname() != "" && (u.Scheme == "https" || u.Scheme == "http" && onLoopback(raw))
}

func onLoopback(raw string) bool {
	u, err := url.Parse(raw)
	return err == nil && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback())
}

// login reads the credentials and returns a function that configures a client to use them.
func (k *Kafka) login(logger *slog.Logger) (func(*sarama.Config), error) {
	if k.KafkaSASLMechanism == "" {
		return func(*sarama.Config) {}, nil
	}
	current, err := k.client.credentials("kafka-sasl-user", k.KafkaSASLUser, "kafka-sasl-password-file", k.KafkaSASLPasswordFile, logger)
	if err != nil {
		return nil, err
	}
	mechanism := sarama.SASLMechanism(k.KafkaSASLMechanism)
	var tokens sarama.AccessTokenProvider
	var tickets *kerberos
	switch mechanism {
	case oauthBearer:
		tokens, err = k.bearer(current, logger)
	case mskIAM:
		mechanism = oauthBearer // Sarama has no AWS_MSK_IAM, and MSK accepts the signed token this way
		tokens, err = k.iam(logger)
	case gssapi:
		tickets, err = k.kerberos(current().password != Secret{}, logger)
	}
	if err != nil {
		return nil, err
	}
	return func(c *sarama.Config) {
		now, sasl := current(), &c.Net.SASL
		sasl.Enable, sasl.Mechanism = true, mechanism
		sasl.User, sasl.Password = now.user, now.password.Reveal()
		sasl.SCRAMClientGeneratorFunc = scramClient(mechanism, current)
		sasl.TokenProvider = tokens
		if tickets != nil {
			tickets.apply(c)
		}
	}, nil
}

// bearer returns the tokens of OAUTHBEARER with their extensions.
func (k *Kafka) bearer(client func() credentials, logger *slog.Logger) (sarama.AccessTokenProvider, error) {
	extensions, noExtensions := parseExtensions(k.KafkaSASLExtensions)
	token, noToken := k.client.bearerTokens(tokenSource{
		flags: "kafka-sasl-token-", file: k.KafkaSASLTokenFile, url: k.KafkaSASLTokenURL, ca: k.KafkaSASLTokenCAFile,
		scopes: k.KafkaSASLScopes, audience: k.KafkaSASLAudience, client: client,
	}, logger)
	return tokenProvider{token, extensions}, errors.Join(noExtensions, noToken)
}

func (k *Kafka) iam(logger *slog.Logger) (sarama.AccessTokenProvider, error) {
	sign, err := oauth.NewMSKSigner(oauth.MSKOptions{
		Brokers: k.KafkaBrokers, Region: k.KafkaAWSRegion, Profile: k.client.value("kafka-aws-profile"), RoleARN: k.KafkaAWSRoleARN,
		SessionName: k.client.value("kafka-aws-role-session-name"), ExternalID: k.client.value("kafka-aws-role-external-id"),
		STSRegion: k.client.value("kafka-aws-sts-region"),
	})
	if err != nil {
		return nil, fmt.Errorf("--kafka-sasl-mechanism: %s", oneLine(err.Error()))
	}
	return tokenProvider{token: k.client.share(oauth.NewCache(mskIAM, sign, logger), mskIAM).Token}, nil
}

// extension is a SASL extension as RFC 7628, section 3.1, allows it.
var extension = regexp.MustCompile(`^([A-Za-z]+)\s*=\s*([ -~]+)$`)

// parseExtensions reads name=value items. An item without a name continues the value before it,
// as in Confluent Cloud's identityPoolId=pool-1,pool-2.
func parseExtensions(items []string) (map[string]string, error) {
	extensions, name := map[string]string{}, ""
	for _, item := range items {
		if name != "" && !strings.Contains(item, "=") {
			item = name + "=" + extensions[name] + "," + item
		}
		m := extension.FindStringSubmatch(item)
		if m == nil || m[1] == sarama.SASLExtKeyAuth {
			return nil, errors.New(`--kafka-sasl-extensions: want name=value in ASCII, with a name of letters other than "auth"`)
		}
		name, extensions[m[1]] = m[1], m[2]
	}
	return extensions, nil
}

type tokenProvider struct {
	token      func() (string, error)
	extensions map[string]string
}

// Token implements sarama.AccessTokenProvider.
func (p tokenProvider) Token() (*sarama.AccessToken, error) {
	token, err := p.token()
	if err != nil {
		return nil, err
	}
	return &sarama.AccessToken{Token: token, Extensions: p.extensions}, nil
}

// scramClient returns Sarama's factory of SCRAM clients. Each authentication uses the current
// credentials.
func scramClient(mechanism sarama.SASLMechanism, current func() credentials) func() sarama.SCRAMClient {
	hash := scram.SHA512
	if mechanism == sarama.SASLTypeSCRAMSHA256 {
		hash = scram.SHA256
	}
	return func() sarama.SCRAMClient { return &conversation{hash: hash, current: current} }
}

// conversation is one authentication.
type conversation struct {
	hash    scram.HashGeneratorFcn
	current func() credentials
	*scram.ClientConversation
}

// Begin implements sarama.SCRAMClient.
func (c *conversation) Begin(_, _, authorization string) error {
	now := c.current()
	client, err := c.hash.NewClient(now.user, now.password.Reveal(), authorization)
	if err != nil {
		// The library's error quotes the password.
		return errors.New("preparing SCRAM authentication: the user name or password contains a character that SASLprep (RFC 4013) prohibits")
	}
	c.ClientConversation = client.NewConversation()
	return nil
}

// tokenSource describes where Kafka or the schema registry gets its bearer tokens.
type tokenSource struct {
	// flags begins the names of the flags: it is followed by "file", "url" and "ca-file".
	flags         string
	file, url, ca string
	scopes        []string
	audience      string
	client        func() credentials
}

// bearerTokens returns the tokens of a file, which another program renews, or of the client credentials grant.
func (f *clientFile) bearerTokens(e tokenSource, logger *slog.Logger) (func() (string, error), error) {
	file, noFile := f.credentials("", "", e.flags+"file", e.file, logger)
	trust := f.tls(tlsFlags{prefix: e.flags, ca: e.ca}, logger)
	if !trust.CAPassword.IsSet() { // only a client file has that password
		trust.CAPassword.Setting = ""
	}
	tlsConfig, noTLS := trust.Load()
	if err := errors.Join(noFile, noTLS); err != nil || e.url == "" {
		return func() (string, error) { return file().password.Reveal(), nil }, err
	}
	cache := oauth.NewCache(f.name(e.flags+"url"), oauth.ClientCredentials{
		URL: e.url, Scopes: e.scopes, Audience: e.audience, CASetting: "--" + e.flags + "ca-file",
		Client: func() (id, secret string) {
			c := e.client()
			return c.user, c.password.Reveal()
		},
		Transport: func() *http.Transport {
			return &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: tlsConfig(), ForceAttemptHTTP2: true}
		},
	}.Fetch(), logger)
	return f.share(cache, append([]string{e.url, e.ca, f.value(e.flags + "any-host"), e.client().user, e.audience}, e.scopes...)...).Token, nil
}

// share returns the first cache that was made for a client.
func (f *clientFile) share(cache *oauth.Cache, client ...string) *oauth.Cache {
	if f == nil {
		return cache
	}
	first, _ := f.tokens.LoadOrStore(strings.Join(client, "\n"), cache)
	return first.(*oauth.Cache)
}
