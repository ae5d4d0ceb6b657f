package config

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"deliverystat/internal/tlsconfig"
)

// SchemaRegistry says how to reach the registry that has the schemas of sources.
type SchemaRegistry struct {
	SchemaRegistryURL          []string `name:"schema-registry-url" help:"URLs of the schema registry for Avro and Protobuf sources, comma-separated." placeholder:"URL" group:"Schema registry"`
	SchemaRegistryUser         string   `help:"User name for basic authentication at the schema registry." placeholder:"NAME" group:"Schema registry"`
	SchemaRegistryPasswordFile string   `help:"File whose first line is the password for the schema registry; reloaded for each request." placeholder:"FILE" group:"Schema registry"`
	SchemaRegistryTokenFile    string   `help:"File whose first line is a bearer token for the schema registry; reloaded for each request." placeholder:"FILE" group:"Schema registry"`
	SchemaRegistryCAFile       string   `name:"schema-registry-ca-file" help:"CA certificates to verify the schema registry with (PEM)." placeholder:"FILE" group:"Schema registry"`
	SchemaRegistryCertFile     string   `help:"Client certificate for the schema registry (PEM)." placeholder:"FILE" group:"Schema registry"`
	SchemaRegistryKeyFile      string   `help:"Private key of the client certificate for the schema registry (PEM)." placeholder:"FILE" group:"Schema registry"`
}

// Check implements [Checker].
func (s *SchemaRegistry) Check(problems *Problems) {
	login := s.SchemaRegistryUser != "" || s.SchemaRegistryTokenFile != ""
	for _, address := range s.SchemaRegistryURL {
		u, err := url.Parse(address)
		switch {
		case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https":
			problems.Add("schema-registry-url", "want http://host:port or https://host:port, got %q", redactedURL(address))
		case u.User != nil:
			problems.Add("schema-registry-url", "must not contain credentials: use --schema-registry-user and --schema-registry-password-file")
		case login && !confidential(address):
			problems.Add("schema-registry-url", "want https (http only on loopback): credentials are sent to this URL")
		}
	}
	if len(s.SchemaRegistryURL) == 0 {
		for _, given := range []struct{ flag, value string }{
			{"user", s.SchemaRegistryUser},
			{"password-file", s.SchemaRegistryPasswordFile},
			{"token-file", s.SchemaRegistryTokenFile},
			{"ca-file", s.SchemaRegistryCAFile},
			{"cert-file", s.SchemaRegistryCertFile},
			{"key-file", s.SchemaRegistryKeyFile},
		} {
			if given.value != "" {
				problems.Add("schema-registry-"+given.flag, "requires --schema-registry-url")
			}
		}
		return
	}
	if (s.SchemaRegistryUser == "") != (s.SchemaRegistryPasswordFile == "") {
		problems.Add("schema-registry-password-file", "--schema-registry-user and --schema-registry-password-file must be set together")
	}
	if s.SchemaRegistryUser != "" && s.SchemaRegistryTokenFile != "" {
		problems.Add("schema-registry-token-file", "cannot be combined with --schema-registry-user")
	}
	if (s.SchemaRegistryCertFile == "") != (s.SchemaRegistryKeyFile == "") {
		problems.Add("schema-registry-key-file", "--schema-registry-cert-file and --schema-registry-key-file must be set together")
	}
	if _, err := s.SchemaClient(slog.New(slog.DiscardHandler)); err != nil {
		problems.AddEach(err)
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
// file is unusable. Secrets and the client certificate are reloaded for each use. While a file is
// broken, logger gets a warning and the previous value stays in use.
func (s *SchemaRegistry) SchemaClient(logger *slog.Logger) (*sr.Client, error) {
	tlsConfig, noTLS := tlsconfig.Client{
		CA:      tlsconfig.File{Setting: "--schema-registry-ca-file", Path: s.SchemaRegistryCAFile},
		Cert:    tlsconfig.File{Setting: "--schema-registry-cert-file", Path: s.SchemaRegistryCertFile},
		KeyPath: s.SchemaRegistryKeyFile, Logger: logger,
	}.Config()
	password, noPassword := secretFile("schema-registry-password-file", s.SchemaRegistryPasswordFile, logger)
	token, noToken := secretFile("schema-registry-token-file", s.SchemaRegistryTokenFile, logger)
	if err := errors.Join(noTLS, noPassword, noToken); err != nil {
		return nil, err
	}
	authenticate := func(r *http.Request) error {
		if s.SchemaRegistryPasswordFile != "" {
			r.SetBasicAuth(s.SchemaRegistryUser, password().Reveal())
		}
		if s.SchemaRegistryTokenFile != "" {
			r.Header.Set("Authorization", "Bearer "+token().Reveal())
		}
		return nil
	}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: tlsConfig, ForceAttemptHTTP2: true, IdleConnTimeout: time.Minute}
	return sr.NewClient(
		sr.URLs(s.SchemaRegistryURL...), sr.HTTPClient(&http.Client{Transport: failover{transport, s.SchemaRegistryURL}, Timeout: schemaTimeout}), sr.PreReq(authenticate), sr.UserAgent("deliverystat"),
	)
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
