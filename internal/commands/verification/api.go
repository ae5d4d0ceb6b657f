package verification

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"deliverystat/codecs"
	"deliverystat/internal/base/exit"
	"deliverystat/internal/commands/config"
	"deliverystat/processors/audit"
)

// API is a running replica.
type API struct {
	URL    string        // its root
	Token  config.Secret // zero for none
	Client *http.Client  // trusts its certificate
}

// body is an answer of /v1/counts, as far as it is compared.
type body struct {
	counted
	Groups []map[string]json.RawMessage `json:"groups"`
	AsOf   struct {
		Position string `json:"position"`
	} `json:"as_of"`
	ClosedSince time.Time `json:"closed_since"`
}

type counted struct {
	Counts map[string]int64 `json:"counts"`
	Closed map[string]int64 `json:"closed"`
}

// String implements audit.Replica.
func (a *API) String() string { return a.URL }

// Counts asks for the counts of all deliveries, or by a dimension if by is not
// "". It asks again while the replica is not ready. Its errors have exit codes.
func (a *API) Counts(ctx context.Context, by string) (*audit.Answer, error) {
	address, err := url.JoinPath(a.URL, "v1", "counts")
	if err != nil {
		return nil, fmt.Errorf("reading --url: %w", err)
	}
	if by != "" {
		address += "?by=" + url.QueryEscape(by)
	}
	ticker := time.NewTicker(500 * time.Millisecond)
	defer ticker.Stop()
	for {
		b, retry, err := a.get(ctx, address)
		if err == nil {
			return b.answer(by)
		}
		if !retry {
			return nil, err
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return nil, err
		}
	}
}

// get asks once. retry says that it is worth asking again.
func (a *API) get(ctx context.Context, address string) (b *body, retry bool, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, false, fmt.Errorf("requesting %s: %w", address, err)
	}
	if a.Token != (config.Secret{}) {
		request.Header.Set("Authorization", "Bearer "+a.Token.Reveal())
	}
	response, err := a.Client.Do(request)
	if err != nil {
		err = fmt.Errorf("requesting %s: %w", address, err)
		if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
			err = exit.With(exit.Usage, err)
		}
		return nil, false, err
	}
	defer func() { _ = response.Body.Close() }() // only read from
	content, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, false, fmt.Errorf("requesting %s: %w", address, err)
	}
	if response.StatusCode != http.StatusOK {
		retry, code := refusal(response.StatusCode)
		return nil, retry, exit.With(code, fmt.Errorf("requesting %s: %s", address, response.Status))
	}
	b = &body{}
	if err := json.Unmarshal(content, b); err != nil {
		return nil, false, fmt.Errorf("decoding the response from %s: %w", address, err)
	}
	return b, false, nil
}

// refusal says of an answer without counts whether to ask again, and what the exit
// code is if that is of no use.
func refusal(status int) (retry bool, code int) {
	switch status {
	case http.StatusServiceUnavailable:
		return true, exit.Unreachable
	case http.StatusUnauthorized, http.StatusForbidden:
		return false, exit.Usage
	default:
		return false, exit.CheckFailed
	}
}

func (b *body) answer(by string) (*audit.Answer, error) {
	position, err := codecs.ParsePosition(b.AsOf.Position, 0)
	if err != nil {
		return nil, fmt.Errorf("reading as_of: %w", err)
	}
	a := &audit.Answer{Counts: audit.Counts{}, Position: position}
	if !b.ClosedSince.IsZero() {
		a.ClosedSince = b.ClosedSince.UnixNano()
	}
	if by == "" {
		b.addTo(a.Counts, "")
		return a, nil
	}
	for _, raw := range b.Groups {
		var value string
		var group counted
		content, err := json.Marshal(raw)
		if err == nil {
			err = errors.Join(json.Unmarshal(raw[by], &value), json.Unmarshal(content, &group))
		}
		if err != nil {
			return nil, fmt.Errorf("reading groups by %s: %w", by, err)
		}
		group.addTo(a.Counts, by+"="+value)
	}
	return a, nil
}

func (c *counted) addTo(counts audit.Counts, scope string) {
	for status, n := range c.Counts {
		counts.Add(scope, status, audit.Count{Live: n})
	}
	for status, n := range c.Closed {
		counts.Add(scope, status, audit.Count{Closed: n})
	}
}
