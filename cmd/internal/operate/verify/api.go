package verify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/tidwall/gjson"

	"deliverystat/cmd/internal/command"
	"deliverystat/model"
	"deliverystat/operations/inspect/audit"
)

// API is a running replica, as an [audit.Replica].
type API command.Replica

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
	query := url.Values{}
	if by != "" {
		query.Set("by", by)
	}
	var b countsResponse
	if err := (*command.Replica)(a).Get(ctx, "v1/counts", query, &b); err != nil {
		return nil, err
	}
	return b.toAudit(by)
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
