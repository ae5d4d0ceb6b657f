package command

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"deliverystat/api"
	"deliverystat/cmd/internal/config"
	"deliverystat/internal/backoff"
	"deliverystat/operations/exit"
)

// APIFlags are the credentials of a command that reads the API at --url.
type APIFlags struct {
	APITokenFile string `name:"api-token-file" help:"Token file whose first token is sent to --url." placeholder:"FILE"`
	APICAFile    string `name:"api-ca-file" help:"Additional CA certificates for --url, or the replica's own certificate (PEM)." placeholder:"FILE"`
}

// Replica returns the replica at the value of --url, and adds the problems of the three flags.
func (f *APIFlags) Replica(address string, problems *config.Problems) Replica {
	if u, err := url.Parse(address); address != "" && (err != nil || u.Scheme == "" || u.Host == "") {
		problems.Add("url", "want http://host:port, got %q", address)
	}
	r := Replica{URL: address}
	if f.APITokenFile != "" {
		tokens, err := api.ReadTokens(f.APITokenFile)
		if problems.AddError("api-token-file", err); err == nil {
			r.Token = config.NewSecret(tokens[0].Secret)
		}
	}
	var err error
	r.Client, err = config.HTTPClient("api-ca-file", f.APICAFile)
	problems.AddEach(err)
	return r
}

// Replica is the API of a running replica.
type Replica struct {
	URL    string        // the base URL
	Token  config.Secret // zero for none
	Client *http.Client  // trusts its certificate
}

// ResponseError is a response with another status than 200.
type ResponseError struct {
	Status int    `json:"-"`
	Detail string `json:"detail"`
	// Errors has the invalid parameters of a request.
	Errors []struct {
		Parameter string `json:"parameter"`
		Detail    string `json:"detail"`
	} `json:"errors"`
}

// Error implements error.
func (e *ResponseError) Error() string {
	text := fmt.Sprintf("%d %s", e.Status, http.StatusText(e.Status))
	if e.Detail != "" {
		text += ": " + e.Detail
	}
	return text
}

// Get decodes the JSON at a path such as v1/counts into result. It retries while the replica is not ready. Its errors have
// exit codes.
func (r *Replica) Get(ctx context.Context, path string, query url.Values, result any) error {
	address, err := url.JoinPath(r.URL, path)
	if err != nil {
		return fmt.Errorf("reading --url: %w", err)
	}
	if len(query) > 0 {
		address += "?" + query.Encode()
	}
	for {
		content, err := r.request(ctx, address)
		if err == nil {
			if err := json.Unmarshal(content, result); err != nil {
				return fmt.Errorf("decoding the response from %s: %w", address, err)
			}
			return nil
		}
		refusal, refused := errors.AsType[*ResponseError](err)
		if !refused || refusal.Status != http.StatusServiceUnavailable || backoff.Pause(ctx, 500*time.Millisecond) != nil {
			return exit.With(exitCodeOf(err), fmt.Errorf("requesting %s: %w", address, err))
		}
	}
}

func exitCodeOf(err error) int {
	if refusal, refused := errors.AsType[*ResponseError](err); refused {
		codes := map[int]int{http.StatusServiceUnavailable: exit.Unreachable, http.StatusUnauthorized: exit.Usage, http.StatusForbidden: exit.Usage}
		return cmp.Or(codes[refusal.Status], exit.CheckFailed)
	}
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		return exit.Usage
	}
	return exit.Code(err)
}

func (r *Replica) request(ctx context.Context, address string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err //nolint:wrapcheck // Get names the request
	}
	if r.Token != (config.Secret{}) {
		request.Header.Set("Authorization", "Bearer "+r.Token.Reveal())
	}
	response, err := r.Client.Do(request)
	if err != nil {
		return nil, err //nolint:wrapcheck // Get names the request
	}
	defer func() { _ = response.Body.Close() }() // only read from
	content, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode == http.StatusOK {
		return content, err //nolint:wrapcheck // Get names the request
	}
	refusal := &ResponseError{Status: response.StatusCode}
	_ = json.Unmarshal(content, refusal) // a proxy's response has no details
	return nil, refusal
}
