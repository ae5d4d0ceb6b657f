package clientprops

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
)

//nolint:gosec // G101: names of flags
const (
	mechanism    = "kafka-sasl-mechanism"
	saslUser     = "kafka-sasl-user"
	saslPassword = "kafka-sasl-password-file"
	tokenURL     = "kafka-sasl-token-url"
	tokenFile    = "kafka-sasl-token-file"
	saslScopes   = "kafka-sasl-scopes"
	saslAudience = "kafka-sasl-audience"

	jaasConfig = "sasl.jaas.config"

	gssapi      = "GSSAPI"
	oauthBearer = "OAUTHBEARER"
	mskIAM      = "AWS_MSK_IAM"

	kafkaSecurity = "org.apache.kafka.common.security."
	mskPackage    = "software.amazon.msk.auth.iam."
)

// sasl translates the authentication.
func (s *section) sasl() {
	chosen, name := s.oneOf(mechanism, []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", oauthBearer, gssapi, mskIAM}, "sasl.mechanism", "sasl.mechanisms")
	if name == "" {
		chosen, name = gssapi, "sasl.mechanism" // the default of both clients
	}
	if s.handlers() && chosen == oauthBearer {
		chosen = mskIAM
	}
	s.set(mechanism, name, chosen, false)
	options := s.loginModule(chosen)
	switch chosen {
	case "":
		s.ignore("sasl.")
		return
	case gssapi:
		s.kerberos(options)
	case oauthBearer:
		s.oauth(options)
	case mskIAM:
		options.aws()
	default:
		options.plain(saslUser, "username")
		options.secret(saslPassword, "password")
		options.oneOf(mechanism, []string{"false"}, "tokenauth") // delegation tokens
		options.get("serviceName")
		s.plain(saslUser, "sasl.username")
		s.secret(saslPassword, "sasl.password")
	}
	for _, option := range options.unused() {
		if !word.MatchString(option) {
			option = "with an invalid name"
		}
		options.reject(mechanism, option, unsupported)
	}
	// Login tuning, and the properties of other mechanisms.
	s.ignore("sasl.login.refresh.", "sasl.login.retry.", "sasl.login.connect.timeout.ms", "sasl.login.read.timeout.ms",
		"sasl.kerberos.", "sasl.username", "sasl.password")
	if chosen != oauthBearer {
		s.ignore("sasl.oauthbearer.")
	}
}

// handlers checks the callback handler classes, and reports whether one is that of Amazon MSK.
func (s *section) handlers() (msk bool) {
	for _, name := range []string{"sasl.login.callback.handler.class", "sasl.client.callback.handler.class"} {
		switch class, _ := s.get(name); class {
		case "", kafkaSecurity + "oauthbearer.OAuthBearerLoginCallbackHandler", kafkaSecurity + "oauthbearer.secured.OAuthBearerLoginCallbackHandler",
			"io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler":
		case mskPackage + "IAMClientCallbackHandler", mskPackage + "IAMOAuthBearerLoginCallbackHandler":
			msk = true
		case "com.google.cloud.hosted.kafka.auth.GcpLoginCallbackHandler": // the local auth server makes Google's SDK unnecessary
			s.reject(tokenURL, name, "Google's Java class cannot be loaded: run Google's local auth server, and set --kafka-sasl-token-url=http://localhost:14293")
		default:
			s.reject(tokenURL, name, "%s is a Java class, which cannot be loaded; for OAUTHBEARER, set --kafka-sasl-token-url or --kafka-sasl-token-file", quoteSafely(class))
		}
	}
	return msk
}

// loginModule returns the options of sasl.jaas.config, if its module fits the mechanism.
func (s *section) loginModule(chosen string) *section {
	options := &section{Settings: s.Settings, used: map[string]bool{}, label: jaasConfig + " option "}
	text, _ := s.get(jaasConfig)
	if text == "" || chosen == "" {
		return options
	}
	module, values, err := parseJAAS(text)
	if err != nil {
		s.reject(mechanism, jaasConfig, "%v", err)
		return options
	}
	passwords := []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"}
	// Some connectors, such as Spark's and Flink's, relocate Kafka's classes under a prefix.
	_, ofKafka, _ := strings.Cut(module, kafkaSecurity)
	fits, known := map[string][]string{
		"plain.PlainLoginModule":                       passwords,
		"scram.ScramLoginModule":                       passwords,
		"oauthbearer.OAuthBearerLoginModule":           {oauthBearer, mskIAM},
		"com.sun.security.auth.module.Krb5LoginModule": {gssapi},
		mskPackage + "IAMLoginModule":                  {mskIAM},
	}[cmp.Or(ofKafka, module)]
	switch {
	case !known:
		s.reject(mechanism, jaasConfig, "login module %s is not supported", quoteSafely(module))
	case !slices.Contains(fits, chosen):
		s.reject(mechanism, jaasConfig, "login module %s does not fit %s: set sasl.mechanism to %s", quoteSafely(module), chosen, strings.Join(fits, " or "))
	default:
		options.values = values
	}
	return options
}

func (s *section) kerberos(options *section) {
	options.plain(saslUser, "principal")
	s.plain(saslUser, "sasl.kerberos.principal")
	options.plain("kafka-kerberos-service-name", "serviceName")
	s.plain("kafka-kerberos-service-name", "sasl.kerberos.service.name")
	s.plain("kafka-kerberos-keytab-file", "sasl.kerberos.keytab")
	// A ticket is for a broker's own name, not for an alias. Other mechanisms need no reverse lookup.
	if lookup, name := s.get("client.dns.lookup"); lookup == "resolve_canonical_bootstrap_servers_only" {
		s.set("kafka-kerberos-canonical-brokers", name, "true", false)
	}
	keytab, name := options.get("keyTab")
	if use, _ := options.get("useKeyTab"); strings.EqualFold(use, "true") {
		options.set("kafka-kerberos-keytab-file", name, strings.TrimPrefix(keytab, "file:"), false)
	} else if use, _ := options.get("useTicketCache"); options.values != nil && !strings.EqualFold(use, "true") {
		// The machine's ticket cache may be that of another principal.
		s.reject("kafka-kerberos-keytab-file", jaasConfig, "want useKeyTab=true or useTicketCache=true, or set --kafka-sasl-password-file")
	}
	options.plain("kafka-kerberos-ticket-cache", "ticketCache")
	// These say how Java keeps its tickets. Here, each connection gets a new one.
	options.get("useTicketCache", "storeKey", "doNotPrompt", "renewTGT", "renewTicket", "refreshKrb5Config", "isInitiator", "client", "debug")
}

// oauth translates the client credentials grant in the spellings of Kafka, Strimzi and librdkafka.
func (s *section) oauth(options *section) {
	const prefix = "sasl.oauthbearer."
	s.endpoint(tokenURL, tokenFile, prefix+"token.endpoint.url")
	options.endpoint(tokenURL, tokenFile, "oauth.token.endpoint.uri")
	options.plain(tokenFile, "oauth.access.token.location")
	options.secret(tokenFile, "oauth.access.token")
	s.plain(saslUser, prefix+"client.credentials.client.id", prefix+"client.id")
	options.plain(saslUser, "clientId", "oauth.client.id")
	s.secret(saslPassword, prefix+"client.credentials.client.secret", prefix+"client.secret")
	options.secret(saslPassword, "clientSecret", "oauth.client.secret")
	s.scopes(saslScopes, prefix+"scope")
	options.scopes(saslScopes, "scope", "oauth.scope")
	if _, requests := s.Values[tokenURL]; requests {
		options.plain(saslAudience, "oauth.audience")
	}

	s.plain("kafka-sasl-extensions", prefix+"extensions")
	var extensions []string
	for _, option := range options.unused() {
		for _, before := range []string{"extension_", "oauth.sasl.extension."} {
			if name, found := strings.CutPrefix(option, before); found {
				value, _ := options.get(option)
				extensions = append(extensions, name+"="+value)
			}
		}
	}
	options.set("kafka-sasl-extensions", "extension_*", strings.Join(extensions, ","), false)

	options.trust("kafka-sasl-token-", "", tokenURL)
	options.trust("kafka-sasl-token-", "oauth.", tokenURL)
	if location, _ := s.get("https.ca.location"); location != "probe" {
		s.plain("kafka-sasl-token-ca-file", "https.ca.location")
	}
	s.pem("kafka-sasl-token-ca-file", "https.ca.pem")

	s.oneOf(tokenURL, []string{"oidc"}, prefix+"method")
	s.oneOf(tokenURL, []string{"client_credentials"}, prefix+"grant.type")
	retrievers := kafkaSecurity + "oauthbearer."
	s.oneOf(tokenURL, []string{retrievers + "DefaultJwtRetriever", retrievers + "ClientCredentialsJwtRetriever", retrievers + "FileJwtRetriever"}, prefix+"jwt.retriever.class")
	// The Java client reads the claims of its token. Here, only the brokers do.
	s.ignore(prefix+"scope.claim.name", prefix+"sub.claim.name", prefix+"header.urlencode")
	options.ignore("oauth.username.claim", "oauth.connect.timeout.seconds", "oauth.read.timeout.seconds", "oauth.http.retr", "oauth.audience",
		"oauth.access.token.is.jwt", "oauth.max.token.expiry.seconds", "oauth.enable.metrics", "oauth.config.id", "oauth.include.accept.header")
}

// endpoint translates a token endpoint, which may be a file: URL.
func (s *section) endpoint(urlSetting, fileSetting, name string) {
	raw, _ := s.get(name)
	if raw == "" {
		return
	}
	if !strings.Contains(raw, "://") && !strings.HasPrefix(raw, "file:") {
		raw = "http://" + raw // as librdkafka assumes
	}
	switch u, err := url.Parse(raw); {
	case err != nil || u.User != nil || strings.ContainsAny(raw, " \t\n"):
		s.reject(urlSetting, name, "want a URL without credentials")
	case u.Scheme == "file":
		s.set(fileSetting, name, cmp.Or(u.Path, u.Opaque), false)
	default:
		s.set(urlSetting, name, raw, false)
	}
}

func (s *section) scopes(setting string, names ...string) {
	value, name := s.get(names...)
	s.set(setting, name, strings.Join(list(value), ","), false)
}

// aws translates the options of Amazon's login module.
func (s *section) aws() {
	s.plain("kafka-aws-profile", "awsProfileName")
	s.plain("kafka-aws-role-arn", "awsRoleArn")
	s.plain("kafka-aws-role-session-name", "awsRoleSessionName")
	s.plain("kafka-aws-role-external-id", "awsRoleExternalId")
	s.plain("kafka-aws-sts-region", "awsStsRegion")
	s.ignore("awsDebugCreds", "awsMaxRetries", "awsMaxBackOffTimeMs", "awsAddDefaultProviders")
}
