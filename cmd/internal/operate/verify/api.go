package verify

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

	"github.com/tidwall/gjson"

	"deliverystat/cmd/internal/config"
	"deliverystat/internal/backoff"
	"deliverystat/model"
	"deliverystat/operations/exit"
	"deliverystat/operations/inspect/audit"
)

// API is a running replica.
type API struct {
	URL    string        // the base URL
	Token  config.Secret // zero for none
	Client *http.Client  // trusts its certificate
}

// countsResponse is the part of a /v1/counts response that is compared.
type countsResponse struct {
	counted
	Groups []json.RawMessage `json:"groups"`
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

// Counts requests the total counts, or the counts by a dimension if by is not "". It retries while the replica
// is not ready. Its errors have exit codes.
func (a *API) Counts(ctx context.Context, by string) (*audit.Answer, error) {
	address, err := url.JoinPath(a.URL, "v1", "counts")
	if err != nil {
		return nil, fmt.Errorf("reading --url: %w", err)
	}
	if by != "" {
		address += "?by=" + url.QueryEscape(by)
	}
	for {
		b, retry, err := a.get(ctx, address)
		if err == nil {
			return b.toAudit(by)
		}
		if !retry || backoff.Pause(ctx, 500*time.Millisecond) != nil {
			return nil, err
		}
	}
}

// get sends one request. retry reports whether the error is transient.
func (a *API) get(ctx context.Context, address string) (b *countsResponse, retry bool, err error) {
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
		codes := map[int]int{http.StatusServiceUnavailable: exit.Unreachable, http.StatusUnauthorized: exit.Usage, http.StatusForbidden: exit.Usage}
		code := cmp.Or(codes[response.StatusCode], exit.CheckFailed)
		return nil, code == exit.Unreachable, exit.With(code, fmt.Errorf("requesting %s: %s", address, response.Status))
	}
	b = &countsResponse{}
	if err := json.Unmarshal(content, b); err != nil {
		return nil, false, fmt.Errorf("decoding the response from %s: %w", address, err)
	}
	return b, false, nil
}

func (b *countsResponse) toAudit(by string) (*audit.Answer, error) {
	position, err := model.ParsePosition(b.AsOf.Position, 0)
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
		if err := errors.Join(json.Unmarshal([]byte(gjson.GetBytes(raw, by).Raw), &value), json.Unmarshal(raw, &group)); err != nil {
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
