package schemas

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/twmb/franz-go/pkg/sr"
)

// Karapace responds before it has read its own topic, and reports the schemas that it has not reached yet as missing.

var errStarting = errors.New("the schema was not found, but the registry may still be starting")

// startPeriod is how long a registry may be starting after it was last unreachable.
const startPeriod = time.Minute

// fetchUnlessStarting is fetch, but "not found" is an error while the registry may be starting.
func (r *Registry) fetchUnlessStarting(ctx context.Context, id ref) (*schema, error) {
	s, err := r.fetch(ctx, id)
	if err != nil || !s.isMissing() {
		return s, err
	}
	if time.Since(time.Unix(0, r.unreachableAt.Load())) < startPeriod || r.reportsNotReady(ctx) {
		return nil, errStarting
	}
	return r.fetch(ctx, id) // it may have become ready since the first response
}

// reportsNotReady asks for Karapace's own state, which also shows a start that followed no failed request.
// Other registries lack that route.
func (r *Registry) reportsNotReady(ctx context.Context) bool {
	var health struct {
		Status struct {
			Ready *bool `json:"schema_registry_ready"`
		} `json:"status"`
	}
	err := r.o.Client.Do(ctx, http.MethodGet, "/_health", nil, &health)
	return err == nil && health.Status.Ready != nil && !*health.Status.Ready
}

// noteFailure records when the registry was last unreachable. A refusal does not count: it may concern one schema, and
// would keep the records with all unknown schemas waiting.
func (r *Registry) noteFailure(err error) {
	_, unreachable := errors.AsType[*url.Error](err)
	if response, ok := errors.AsType[*sr.ResponseError](err); unreachable || ok && response.StatusCode >= http.StatusBadGateway {
		r.unreachableAt.Store(time.Now().UnixNano())
	}
}
