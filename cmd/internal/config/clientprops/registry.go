package clientprops

import (
	"net/url"
	"regexp"
	"strings"
)

const (
	registryURL      = "schema-registry-url"
	registryUser     = "schema-registry-user"
	registryPassword = "schema-registry-password-file"
	registryToken    = "schema-registry-token-file"
	registryTokenURL = "schema-registry-token-url"
	registryScopes   = "schema-registry-scopes"

	registryPrefix = "schema.registry."
)

// RegistryLogin is the setting that says what the registry's user and password are for: BASIC or
// OAUTHBEARER.
const RegistryLogin = "schema-registry-login"

var registryProperty = regexp.MustCompile(`(^|\.)(schema\.registry|basic\.auth|bearer\.auth|apicurio)\.`)

// registry translates the properties of Confluent's schema registry clients.
func (s *section) registry() {
	// These clients accept most properties with and without their prefix.
	for _, name := range s.unused() {
		if short, found := strings.CutPrefix(name, registryPrefix); found && (strings.HasPrefix(short, "basic.auth.") || strings.HasPrefix(short, "bearer.auth.")) {
			s.values[short] = s.values[name]
			delete(s.values, name)
		}
	}
	inURL := s.registryURLs()
	s.tls("schema-registry-", registryPrefix, registryURL)

	source, _ := s.oneOf(registryUser, []string{"USER_INFO", "URL", "SASL_INHERIT"}, "basic.auth.credentials.source")
	info, name := s.get("basic.auth.user.info")
	switch user, password, found := strings.Cut(info, ":"); {
	case source == "SASL_INHERIT":
		s.inherit(registryUser, saslUser, registryPassword, saslPassword)
	case inURL != nil && (source == "URL" || info == ""):
		password, _ = inURL.Password()
		s.set(registryUser, registryPrefix+"url", inURL.Username(), false)
		s.set(registryPassword, registryPrefix+"url", password, true)
	case found:
		s.set(registryUser, name, user, false)
		s.set(registryPassword, name, password, true)
	case info != "":
		s.reject(registryUser, name, "want user:password")
	}

	if _, has := s.Values[registryUser]; has || source == "SASL_INHERIT" {
		s.set(RegistryLogin, "basic.auth.credentials.source", "BASIC", false)
	}

	const bearer = "bearer.auth." //nolint:gosec // G101: a prefix of property names
	s.plain("schema-registry-logical-cluster", bearer+"logical.cluster")
	s.plain("schema-registry-identity-pool", bearer+"identity.pool.id")
	source, _ = s.oneOf(registryTokenURL, []string{"STATIC_TOKEN", "OAUTHBEARER", "SASL_OAUTHBEARER_INHERIT"}, bearer+"credentials.source")
	if _, basic := s.Values[RegistryLogin]; basic && source != "" { // the password must not reach the token endpoint
		s.reject(registryURL, bearer+"credentials.source", "cannot be combined with basic authentication")
	}
	if source == "OAUTHBEARER" || source == "SASL_OAUTHBEARER_INHERIT" {
		s.set(RegistryLogin, bearer+"credentials.source", oauthBearer, false)
		s.endpoint(registryTokenURL, registryToken, bearer+"issuer.endpoint.url")
		s.plain(registryUser, bearer+"client.id")
		s.secret(registryPassword, bearer+"client.secret")
		s.scopes(registryScopes, bearer+"scope")
	} else {
		s.secret(registryToken, bearer+"token")
	}
	if source == "SASL_OAUTHBEARER_INHERIT" {
		s.inherit(registryTokenURL, tokenURL, registryToken, tokenFile, registryUser, saslUser, registryPassword, saslPassword, registryScopes, saslScopes,
			"schema-registry-audience", saslAudience,
			"schema-registry-token-ca-file", "kafka-sasl-token-ca-file", "schema-registry-token-ca-password-file", "kafka-sasl-token-ca-password-file")
		extensions := s.Values["kafka-sasl-extensions"]
		if pools := identityPools.FindStringSubmatch(extensions.Text); pools != nil {
			s.set("schema-registry-identity-pool", extensions.Property, pools[1], false)
		}
	}
	s.ignore(bearer+"cache.expiry.buffer.seconds", bearer+"scope.claim.name", bearer+"sub.claim.name")
}

// identityPools finds the extension of Confluent Cloud, whose value may be a list.
var identityPools = regexp.MustCompile(`(?:^|,)\s*identityPoolId=([^=]*?)(?:,\s*\w+=|$)`)

// registryURLs translates the addresses, and returns the credentials that they contain.
func (s *section) registryURLs() (credentials *url.Userinfo) {
	value, name := s.get(registryPrefix + "url")
	addresses := list(value)
	for i, raw := range addresses {
		u, err := url.Parse(raw)
		if err != nil || u.Host == "" || strings.Contains(u.Path+u.RawQuery+u.Fragment, "@") {
			s.reject(registryURL, name, "want http://host:port or https://host:port; put credentials into basic.auth.user.info")
			return nil
		}
		if u.User != nil {
			credentials, u.User = u.User, nil
		}
		addresses[i] = u.String()
	}
	s.set(registryURL, name, strings.Join(addresses, ","), false)
	return credentials
}

// inherit copies settings of Kafka to those of the registry that have no value. pairs alternates
// between the two, the registry's first.
func (s *section) inherit(pairs ...string) {
	for i := 0; i < len(pairs); i += 2 {
		to, from := pairs[i], pairs[i+1]
		if _, has := s.Values[to]; has {
			continue
		}
		s.Inherited[to] = from
		if value, has := s.Values[from]; has {
			s.Values[to] = value
		}
	}
}
