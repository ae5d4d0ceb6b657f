// Package flow is deliverystat flow. It asks the API, because a replica has the rows on its disk, whereas a command would
// have to read the whole table from Kafka.
package flow

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
	"deliverystat/model"
	"deliverystat/operations/exit"
)

// Command is deliverystat flow.
type Command struct {
	URL string `name:"url" help:"Address of a replica's API (default: the replica at --http-address)." placeholder:"http://HOST:PORT"`
	config.LocalReplica
	command.APIFlags

	Since string          `help:"Start of the period, as RFC 3339 or as a duration ago such as 15m (default: an hour before its end, or before the newest event)." placeholder:"TIME" argsonly:""`
	Until string          `help:"End of the period, in the same form (default: no end)." placeholder:"TIME" argsonly:""`
	By    string          `help:"Also print the flow for each value of this counted dimension, given by its name or label." placeholder:"DIMENSION" argsonly:""`
	Where command.Filters `help:"Only the deliveries with this value of a counted dimension. Repeat it for several dimensions." placeholder:"region=VALUE" sep:"none" argsonly:""`
	config.OutputFlag
	config.AllFlag
	config.ZoneFlag

	Timeout time.Duration `help:"Timeout of the command." default:"1m" argsonly:""`

	replica      command.Replica // at --url; set by Check
	since, until time.Time       // zero if not given
}

// Check implements config.Checker.
func (c *Command) Check(problems *config.Problems) {
	if c.URL == "" {
		c.URL = c.ReplicaURL(problems)
	}
	c.replica = c.Replica(c.URL, problems)
	c.since, c.until = command.ParseTime("since", c.Since, problems), command.ParseTime("until", c.Until, problems)
	if !c.since.IsZero() && !c.until.IsZero() && !c.since.Before(c.until) {
		problems.Add("until", "want a time after --since")
	}
	for _, where := range c.Where {
		command.CheckWhere(where, problems)
	}
	c.CheckZone(problems)
	command.CheckTimeout(c.Timeout, problems)
}

// Run implements command.Command.
func (c *Command) Run(ctx context.Context, p *command.Process) error {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	defer c.replica.Client.CloseIdleConnections()
	var statuses struct {
		Labels model.DimensionLabels `json:"dimension_labels"`
	}
	if err := c.replica.Get(ctx, "v1/statuses", nil, &statuses); err != nil {
		return err
	}
	query, err := c.query(statuses.Labels)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	var body json.RawMessage
	if err := c.replica.Get(ctx, "v1/flow", query, &body); err != nil {
		return inTermsOfFlags(err)
	}
	if c.WantsJSON() {
		p.Out().JSON(body)
		return nil
	}
	var r report
	if err := json.Unmarshal(body, &r); err != nil {
		return fmt.Errorf("decoding the flow: %w", err)
	}
	r.print(p, query.Get("by"), statuses.Labels)
	return nil
}

func (c *Command) query(labels model.DimensionLabels) (url.Values, error) {
	query := url.Values{}
	for parameter, at := range map[string]time.Time{"from": c.since, "to": c.until} {
		if !at.IsZero() {
			query.Set(parameter, at.UTC().Format(time.RFC3339Nano))
		}
	}
	if c.By != "" {
		by, err := labels.Find(c.By)
		if err != nil {
			return nil, fmt.Errorf("--by: %w", err)
		}
		query.Set("by", by)
		query.Set("order", "natural")
	}
	for _, where := range c.Where {
		typed, value, _ := strings.Cut(where, "=")
		name, err := labels.Find(typed)
		if err != nil {
			return nil, fmt.Errorf("--where: %w", err)
		}
		if a, known := model.ParseDimension(name); !known || a == model.OrderID { // it could be another parameter of the API
			return nil, fmt.Errorf("--where: %q is not a dimension: the flow has %s, %s and %s, but no attributes",
				typed, labels.Describe("region"), labels.Describe("service"), labels.Describe("store_id"))
		}
		query.Add(name, value)
	}
	return query, nil
}

// inTermsOfFlags returns the refusal of a request with the flags in place of its parameters.
func inTermsOfFlags(err error) error {
	refusal, refused := errors.AsType[*command.ResponseError](err)
	if !refused || refusal.Status != http.StatusBadRequest || len(refusal.Errors) == 0 {
		return err
	}
	var all []error
	for _, invalid := range refusal.Errors {
		flag, own := map[string]string{"from": "--since", "to": "--until", "by": "--by"}[invalid.Parameter]
		if !own {
			flag = "--where=" + invalid.Parameter
		}
		all = append(all, fmt.Errorf("%s: %s", flag, invalid.Detail))
	}
	return exit.With(exit.Usage, errors.Join(all...))
}
