package outbox

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"deliverystat/operations/exit"
)

// Connect is the REST API of a Kafka Connect cluster.
//
// https://kafka.apache.org/documentation/#connect_rest
type Connect struct {
	URL    string // its root; a user and password in it are sent
	Client *http.Client
}

// Connector is a connector as Kafka Connect reports it.
type Connector struct {
	Name   string
	State  string // RUNNING, PAUSED, STOPPED, FAILED, …
	Tasks  []Task
	Config map[string]string
}

// Task is one task of a connector.
type Task struct {
	ID    int    `json:"id"`
	State string `json:"state"`
	Trace string `json:"trace"` // the error that ended it
}

// Writers returns the connectors that write to topic or are configured to, and those
// whose topic.prefix is among prefixes, in the order of their names.
func (c *Connect) Writers(ctx context.Context, topic string, prefixes []string) ([]Connector, error) {
	var all map[string]struct {
		Info struct {
			Config map[string]string `json:"config"`
		} `json:"info"`
		Status struct {
			Connector struct {
				State string `json:"state"`
			} `json:"connector"`
			Tasks []Task `json:"tasks"`
		} `json:"status"`
	}
	if err := c.get(ctx, &all, "connectors?expand=info&expand=status"); err != nil {
		return nil, err
	}
	var writers []Connector
	for name, about := range all {
		connector := Connector{Name: name, State: about.Status.Connector.State, Tasks: about.Status.Tasks, Config: about.Info.Config}
		_, routed := connector.router("route.topic.replacement")
		writes := slices.Contains(prefixes, connector.Config["topic.prefix"]) || routed == topic
		if !writes && connector.isSource() {
			var err error
			if writes, err = c.wroteTo(ctx, name, topic); err != nil {
				return nil, err
			}
		}
		if writes {
			writers = append(writers, connector)
		}
	}
	slices.SortFunc(writers, func(a, b Connector) int { return strings.Compare(a.Name, b.Name) })
	return writers, nil
}

// isSource reports whether c writes to Kafka: sinks name the topics that they read.
func (c *Connector) isSource() bool {
	return c.Config["topics"] == "" && c.Config["topics.regex"] == ""
}

// wroteTo reports whether a connector has written to topic since it was created or its topics were reset. It
// returns false if the cluster does not track topics.
func (c *Connect) wroteTo(ctx context.Context, connector, topic string) (bool, error) {
	var active map[string]struct {
		Topics []string `json:"topics"`
	}
	err := c.get(ctx, &active, "connectors/"+url.PathEscape(connector)+"/topics")
	if status, ok := errors.AsType[statusError](err); ok && (status.code == http.StatusForbidden || status.code == http.StatusNotFound) {
		return false, nil // topic.tracking.enable=false, or it was deleted just now
	}
	return slices.Contains(active[connector].Topics, topic), err
}

// statusError is an HTTP response with an error status.
type statusError struct {
	code   int
	status string
}

func (e statusError) Error() string { return e.status }

// maxResponseBytes has room for the configurations and traces of thousands of connectors.
const maxResponseBytes = 64 << 20

func (c *Connect) get(ctx context.Context, into any, path string) error {
	address := strings.TrimSuffix(c.URL, "/") + "/" + path
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return fmt.Errorf("querying Kafka Connect: %w", err)
	}
	request.Header.Set("Accept", "application/json")
	shown := request.URL.Redacted()
	response, err := c.Client.Do(request)
	if err != nil {
		return exit.With(exit.Unreachable, fmt.Errorf("querying Kafka Connect: %w", err)) // the error names the address
	}
	defer func() { _ = response.Body.Close() }() // only read from
	if response.StatusCode != http.StatusOK {
		code := exit.Usage
		if response.StatusCode >= http.StatusInternalServerError {
			code = exit.Unreachable
		}
		return exit.With(code, fmt.Errorf("querying Kafka Connect at %s: %w", shown, statusError{response.StatusCode, response.Status}))
	}
	if err := json.NewDecoder(io.LimitReader(response.Body, maxResponseBytes)).Decode(into); err != nil {
		return exit.With(exit.Usage, fmt.Errorf("reading the response of %s, which does not look like Kafka Connect: %w", shown, err))
	}
	return nil
}
