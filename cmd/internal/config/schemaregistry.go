package config

import (
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"deliverystat/cmd/internal/config/clientprops"
	"deliverystat/internal/tlsconfig"
)

// SchemaRegistry says how to reach the registry that has the schemas of sources.
type SchemaRegistry struct {
	SchemaRegistryURL                  []string `name:"schema-registry-url" help:"URLs of the schema registry for Avro and Protobuf sources, comma-separated." placeholder:"URL" group:"Schema registry"`
	SchemaRegistryUser                 string   `help:"User name for basic authentication at the schema registry, or the OAuth client ID." placeholder:"NAME" group:"Schema registry"`
	SchemaRegistryPasswordFile         string   `help:"File whose first line is the password or the OAuth client secret; reloaded for each request." placeholder:"FILE" group:"Schema registry"`
	SchemaRegistryTokenFile            string   `help:"File whose first line is a bearer token for the schema registry; reloaded for each request." placeholder:"FILE" group:"Schema registry"`
	SchemaRegistryTokenURL             string   `name:"schema-registry-token-url" help:"Token endpoint for the OAuth client credentials grant." placeholder:"URL" group:"Schema registry"`
	SchemaRegistryTokenCAFile          string   `name:"schema-registry-token-ca-file" help:"CA certificates to verify the token endpoint with." placeholder:"FILE" group:"Schema registry"`
	SchemaRegistryScopes               []string `help:"OAuth scopes to request, comma-separated." placeholder:"SCOPE" group:"Schema registry"`
	SchemaRegistryAudience             string   `help:"OAuth audience to request." placeholder:"NAME" group:"Schema registry"`
	SchemaRegistryLogicalCluster       string   `help:"Confluent Cloud with OAuth: the registry's cluster ID." placeholder:"ID" group:"Schema registry"`
	SchemaRegistryIdentityPool         string   `help:"Confluent Cloud with OAuth: the identity pool's ID." placeholder:"ID" group:"Schema registry"`
	SchemaRegistryCAFile               string   `name:"schema-registry-ca-file" help:"CA certificates to verify the schema registry with (PEM, PKCS#12 or JKS)." placeholder:"FILE" group:"Schema registry"`
	SchemaRegistryCAPasswordFile       string   `name:"schema-registry-ca-password-file" help:"File whose first line is the password of --schema-registry-ca-file." placeholder:"FILE" group:"Schema registry"`
	SchemaRegistryCertFile             string   `help:"Client certificate for the schema registry (PEM)." placeholder:"FILE" group:"Schema registry"`
	SchemaRegistryKeyFile              string   `help:"Private key of the client certificate for the schema registry (PEM)." placeholder:"FILE" group:"Schema registry"`
	SchemaRegistryKeystoreFile         string   `help:"Client certificate and key in one file (PKCS#12, JKS or PEM)." placeholder:"FILE" group:"Schema registry"`
	SchemaRegistryKeystorePasswordFile string   `help:"File whose first line is the keystore's password." placeholder:"FILE" group:"Schema registry"`
	SchemaRegistryKeyPasswordFile      string   `help:"File whose first line is the password of an encrypted key (default: the keystore's password)." placeholder:"FILE" group:"Schema registry"`

	registryClient *clientFile
}

func (s *SchemaRegistry) attachToRegistry(f *clientFile) { s.registryClient = f }

func (s *SchemaRegistry) registryTLS() tlsFlags {
	return tlsFlags{
		prefix: registryFlags, ca: s.SchemaRegistryCAFile, caPassword: s.SchemaRegistryCAPasswordFile, cert: s.SchemaRegistryCertFile, key: s.SchemaRegistryKeyFile,
		keystore: s.SchemaRegistryKeystoreFile, keystorePassword: s.SchemaRegistryKeystorePasswordFile, keyPassword: s.SchemaRegistryKeyPasswordFile,
	}
}

// Check implements [Checker].
func (s *SchemaRegistry) Check(problems *Problems) {
	f := s.registryClient
	if f.report(problems, ofRegistry) {
		return // the flags lack what the file failed to provide
	}
	user, token := s.SchemaRegistryUser != "", f.has("schema-registry-token-file", s.SchemaRegistryTokenFile)
	for _, address := range s.SchemaRegistryURL {
		u, err := url.Parse(address)
		switch {
		case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https":
			problems.Add("schema-registry-url", "want http://host:port or https://host:port, got %q", redactedURL(address))
		case u.User != nil:
			problems.Add("schema-registry-url", "must not contain credentials: use --schema-registry-user and --schema-registry-password-file")
		case (user || token) && !confidential(address):
			problems.Add("schema-registry-url", "want https (http only on loopback): credentials are sent to this URL")
		}
	}
	if len(s.SchemaRegistryURL) == 0 {
		s.checkUnused(problems)
		return
	}
	if user != f.has("schema-registry-password-file", s.SchemaRegistryPasswordFile) {
		problems.Add("schema-registry-password-file", "--schema-registry-user and --schema-registry-password-file must be set together")
	}
	if user && token {
		problems.Add("schema-registry-token-file", "cannot be combined with --schema-registry-user")
	}
	switch endpoint := s.SchemaRegistryTokenURL; {
	case endpoint == "" && (s.SchemaRegistryTokenCAFile != "" || len(s.SchemaRegistryScopes) > 0 || s.SchemaRegistryAudience != ""):
		problems.Add("schema-registry-token-url", "required for --schema-registry-token-ca-file, --schema-registry-scopes and --schema-registry-audience")
	case endpoint == "":
	case !user:
		problems.Add("schema-registry-token-url", "requires --schema-registry-user and --schema-registry-password-file")
	case !confidential(endpoint):
		problems.Add("schema-registry-token-url", "want https (http only on loopback): credentials are sent to this URL")
	}
	// A secret goes only where the file meant it to go.
	if login := f.value(clientprops.RegistryLogin); user && login != "" && (login == oauthBearer) != (s.SchemaRegistryTokenURL != "") {
		if login == oauthBearer {
			problems.Add("schema-registry-token-url", "required for the OAuth client of %s (or set bearer.auth.issuer.endpoint.url there)", f.path)
		} else {
			problems.Add("schema-registry-token-url", "the password in %s is for basic authentication: set --schema-registry-password-file too", f.path)
		}
	}
	f.checkTLS(s.registryTLS(), problems)
	trial := *s
	trial.registryClient = f.trial()
	_, err := trial.SchemaClient(slog.New(slog.DiscardHandler))
	problems.AddEach(err)
}

// checkUnused reports the flags that are set although there is no registry.
func (s *SchemaRegistry) checkUnused(problems *Problems) {
	for _, given := range []struct{ flag, value string }{
		{"user", s.SchemaRegistryUser},
		{"password-file", s.SchemaRegistryPasswordFile},
		{"token-file", s.SchemaRegistryTokenFile},
		{"token-url", s.SchemaRegistryTokenURL},
		{"token-ca-file", s.SchemaRegistryTokenCAFile},
		{"scopes", strings.Join(s.SchemaRegistryScopes, ",")},
		{"logical-cluster", s.SchemaRegistryLogicalCluster},
		{"identity-pool", s.SchemaRegistryIdentityPool},
		{"ca-file", s.SchemaRegistryCAFile},
		{"ca-password-file", s.SchemaRegistryCAPasswordFile},
		{"cert-file", s.SchemaRegistryCertFile},
		{"key-file", s.SchemaRegistryKeyFile},
		{"keystore-file", s.SchemaRegistryKeystoreFile},
		{"keystore-password-file", s.SchemaRegistryKeystorePasswordFile},
		{"key-password-file", s.SchemaRegistryKeyPasswordFile},
	} {
		if given.value != "" {
			problems.Add(registryFlags+given.flag, "requires --schema-registry-url")
		}
	}
}

// redactedURL is address without what may be a password.
func redactedURL(address string) string {
	if i := strings.LastIndexByte(address, '@'); i >= 0 {
		return "…" + address[i:]
	}
	return address
}

// schemaTimeout bounds one request for a schema.
const schemaTimeout = 10 * time.Second

// SchemaClient returns a client of the registry, or an error with one line for each flag whose
// file is unusable. Secrets and certificates are reloaded for each use. While a file is
// broken, logger gets a warning and the previous value stays in use.
func (s *SchemaRegistry) SchemaClient(logger *slog.Logger) (*sr.Client, error) {
	f := s.registryClient
	tlsConfig, noTLS := f.tls(s.registryTLS(), logger).Load()
	authorization, noAuthorization := s.authorization(logger)
	if err := errors.Join(noTLS, noAuthorization); err != nil {
		return nil, err
	}
	authenticate := func(r *http.Request) error {
		value, err := authorization()
		for name, value := range map[string]string{
			"Authorization": value, "Target-Sr-Cluster": s.SchemaRegistryLogicalCluster, "Confluent-Identity-Pool-Id": s.SchemaRegistryIdentityPool,
		} {
			if value != "" {
				r.Header.Set(name, value)
			}
		}
		return err
	}
	transport := tlsconfig.NewTransport(tlsConfig)
	return sr.NewClient(
		sr.URLs(s.SchemaRegistryURL...), sr.HTTPClient(&http.Client{Transport: failover{transport, s.SchemaRegistryURL}, Timeout: schemaTimeout}), sr.PreReq(authenticate), sr.UserAgent("deliverystat"),
	)
}

// authorization returns the function that gives the current value of the Authorization header.
func (s *SchemaRegistry) authorization(logger *slog.Logger) (func() (string, error), error) {
	f := s.registryClient
	client, noClient := f.credentials("schema-registry-user", s.SchemaRegistryUser, "schema-registry-password-file", s.SchemaRegistryPasswordFile, logger)
	bearer, noBearer := f.bearerTokens(tokenSource{
		flags: "schema-registry-token-", file: s.SchemaRegistryTokenFile, url: s.SchemaRegistryTokenURL, ca: s.SchemaRegistryTokenCAFile,
		scopes: s.SchemaRegistryScopes, audience: s.SchemaRegistryAudience, client: client,
	}, logger)
	switch err := errors.Join(noClient, noBearer); {
	case err != nil:
		return nil, err
	case s.SchemaRegistryTokenURL != "", f.has("schema-registry-token-file", s.SchemaRegistryTokenFile):
		return func() (string, error) {
			token, err := bearer()
			return "Bearer " + token, err
		}, nil
	case s.SchemaRegistryUser != "":
		return func() (string, error) {
			now := client()
			return "Basic " + base64.StdEncoding.EncodeToString([]byte(now.user+":"+now.password.Reveal())), nil
		}, nil
	}
	return func() (string, error) { return "", nil }, nil
}

// failover makes the client try the next address when one is overloaded or failing. By itself, it
// does so only if there is no response.
type failover struct {
	next      http.RoundTripper
	addresses []string
}

// RoundTrip implements http.RoundTripper.
func (f failover) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := f.next.RoundTrip(r)
	if err != nil || strings.HasPrefix(r.URL.String(), strings.TrimSuffix(f.addresses[len(f.addresses)-1], "/")+"/") {
		return response, err
	}
	if code := response.StatusCode; code >= http.StatusInternalServerError || code == http.StatusRequestTimeout || code == http.StatusTooManyRequests {
		_ = response.Body.Close() // the status says enough
		return nil, fmt.Errorf("HTTP %d", code)
	}
	return response, nil
}
