package config

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sr"
)

// SchemaRegistry says how to reach the registry that has the schemas of sources.
type SchemaRegistry struct {
	SchemaRegistryURL          []string `name:"schema-registry-url" help:"Schema registry of the sources whose records are Avro or Protobuf, comma-separated if it has several addresses." placeholder:"URL,…"`
	SchemaRegistryUser         string   `help:"User to log in as at the schema registry." placeholder:"NAME"`
	SchemaRegistryPasswordFile string   `help:"File whose first line is the password for the schema registry; read at each request." placeholder:"FILE"`
	SchemaRegistryTokenFile    string   `help:"File whose first line is a bearer token for the schema registry; read at each request." placeholder:"FILE"`
	SchemaRegistryCAFile       string   `name:"schema-registry-ca-file" help:"Certificate authorities that sign the certificate of the schema registry (PEM)." placeholder:"FILE"`
	SchemaRegistryCertFile     string   `help:"Our own certificate for the schema registry (PEM)." placeholder:"FILE"`
	SchemaRegistryKeyFile      string   `help:"Private key of our own certificate for the schema registry (PEM)." placeholder:"FILE"`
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
			problems.Add("schema-registry-url", "it has a user in it: give that by --schema-registry-user and --schema-registry-password-file")
		case login && !confidential(address):
			problems.Add("schema-registry-url", "want https (http only on loopback): a secret is sent there")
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
				problems.Add("schema-registry-"+given.flag, "is for --schema-registry-url, which is not given")
			}
		}
		return
	}
	if (s.SchemaRegistryUser == "") != (s.SchemaRegistryPasswordFile == "") {
		problems.Add("schema-registry-password-file", "a user and a password go together")
	}
	if s.SchemaRegistryUser != "" && s.SchemaRegistryTokenFile != "" {
		problems.Add("schema-registry-token-file", "a user or a token logs in, not both")
	}
	if (s.SchemaRegistryCertFile == "") != (s.SchemaRegistryKeyFile == "") {
		problems.Add("schema-registry-key-file", "a certificate and its key go together")
	}
	if _, err := s.SchemaClient(); err != nil {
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

// SchemaClient returns a client of the registry, or an error with a line for each flag
// whose file is of no use. Secrets and our own certificate are read again whenever they
// are sent, so that renewed ones need no restart.
func (s *SchemaRegistry) SchemaClient() (*sr.Client, error) {
	transport := &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12},
		ForceAttemptHTTP2: true, IdleConnTimeout: time.Minute,
	}
	var errs []error
	if s.SchemaRegistryCAFile != "" {
		transport.TLSClientConfig.RootCAs = x509.NewCertPool()
		if err := AddAuthorities(transport.TLSClientConfig.RootCAs, s.SchemaRegistryCAFile); err != nil {
			errs = append(errs, fmt.Errorf("--schema-registry-ca-file: %w", err))
		}
	}
	if s.SchemaRegistryCertFile != "" && s.SchemaRegistryKeyFile != "" {
		read := func() (*tls.Certificate, error) {
			pair, err := tls.LoadX509KeyPair(s.SchemaRegistryCertFile, s.SchemaRegistryKeyFile)
			return &pair, err
		}
		if _, err := read(); err != nil {
			errs = append(errs, fmt.Errorf("--schema-registry-cert-file: %w", err))
		}
		transport.TLSClientConfig.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return read() }
	}
	login := s.schemaLogin()
	if err := login(&http.Request{Header: http.Header{}}); err != nil {
		errs = append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return sr.NewClient(
		sr.URLs(s.SchemaRegistryURL...), sr.HTTPClient(&http.Client{Transport: transport, Timeout: schemaTimeout}), sr.PreReq(login), sr.UserAgent("deliverystat"),
	)
}

// schemaLogin returns what adds the login to a request.
func (s *SchemaRegistry) schemaLogin() func(*http.Request) error {
	return func(r *http.Request) error {
		if s.SchemaRegistryPasswordFile != "" {
			password, err := ReadSecret(s.SchemaRegistryPasswordFile)
			if err != nil {
				return fmt.Errorf("--schema-registry-password-file: %w", err)
			}
			r.SetBasicAuth(s.SchemaRegistryUser, password.Reveal())
		}
		if s.SchemaRegistryTokenFile != "" {
			token, err := ReadSecret(s.SchemaRegistryTokenFile)
			if err != nil {
				return fmt.Errorf("--schema-registry-token-file: %w", err)
			}
			r.Header.Set("Authorization", "Bearer "+token.Reveal())
		}
		return nil
	}
}
