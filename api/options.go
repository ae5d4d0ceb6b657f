package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"regexp"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"deliverystat/api/access"
	"deliverystat/model"
)

// MaxWait is the longest time that a request may ask to wait for a position.
const MaxWait = 30 * time.Second

// DefaultMaxInFlight is the default limit of concurrent requests of one kind. Most requests read only
// memory, so this many in flight means that the process is starved of CPU.
const DefaultMaxInFlight = 512

// DefaultMaxStreams is the default limit of concurrent streams. Each needs some tens of kilobytes.
const DefaultMaxStreams = 10_000

// Options configure the API.
type Options struct {
	// CountsOnly makes every request that needs rows or the desk fail with a problem that names the role
	// api. Deliveries may then be nil, and Desk is only read.
	CountsOnly bool

	Counts     Counts
	Deliveries Deliveries
	Freshness  Freshness
	History    History // nil: no history
	Sources    Sources // nil: freshness covers the input only
	// Refresh is called with the max_staleness of a request, before the views are read. It may wait for newer end offsets
	// or for the next commit. nil: never.
	Refresh func(ctx context.Context, maxStaleness time.Duration)
	// SmallCommitInterval should be that of the processors. It extends a short wait for min_position.
	SmallCommitInterval time.Duration
	// Groups aggregates live deliveries, and is ready when Deliveries.List is; nil: never.
	Groups func(context.Context, *model.GroupQuery) (groups model.LiveGroups, ready bool)
	// Flow scans the rows for the flow of a period, which has the given length if it has no start. Its expected errors are
	// [model.ErrNotReady] and [*model.PeriodNotKeptError]; nil: never ready.
	Flow func(ctx context.Context, period model.Period, length time.Duration) (model.Flow, error)
	// RowsPosition returns the position of all partitions of Deliveries. Requests at one position share a result
	// of Groups or of a list; nil: only requests that arrive before its computation begins.
	RowsPosition func() (position model.Position, known bool)
	// KeptSince returns the event time from which Deliveries has all closed deliveries, or model.None; nil: model.None.
	KeptSince func() int64
	// HasPromises reports whether a delivery has had a promise; nil: never.
	HasPromises func() bool
	// AttributeNames returns the attributes that live deliveries have; nil: none.
	AttributeNames func() []string
	// ClosedAttributeNames returns the attributes that closed deliveries have; nil: none.
	ClosedAttributeNames func() []string
	// Warnings returns the warnings about counts; nil: those that follow from the counts alone.
	Warnings func(*model.Counts) []model.Warning
	// Interrupted returns the topics that were busy and have stopped, without having a warning; nil: none.
	Interrupted func(*model.Counts) []model.Interruption
	// Incidents returns those of the delivery table, which can be ahead of the counts; nil: those of the counts.
	Incidents func() []model.Incident

	Lifecycle    *model.Lifecycle
	Dimensions   []string      // counted dimensions, in configured order: "region", "service"
	ClosedWindow time.Duration // how long closed deliveries are counted: --allowed-lateness
	StaleAfter   time.Duration // beyond this staleness a response has stale: true
	MaxStaleness time.Duration // beyond this staleness the stream sends unavailable
	Replica      string        // the name of this process in as_of

	DimensionLabels map[string]map[string]string // see [input.Profile.DimensionLabels]
	AttributeLabels map[string]map[string]string // see [input.Profile.AttributeLabels]
	DeliveryURL     string                       // see [input.Profile.DeliveryURL]
	TimeZone        string                       // whose midnight begins the day on the board; "": that of the browser

	// StuckAfter has the default threshold of each live status. A status without an entry has none.
	StuckAfter map[model.Status]time.Duration
	// AbandonAfter is --abandon-after, with which the thresholds are compared; 0: never.
	AbandonAfter time.Duration

	Desk      Desk // nil: thresholds and claims cannot be changed
	OpenToAll bool // without Tokens and SignIn, allow writes by everybody instead of nobody

	Closer Closer // nil: nobody can close a delivery by hand

	// AllowedOrigins are the other origins whose pages may read the API (CORS).
	AllowedOrigins []string
	// PublicOrigin is the origin of the board as browsers see it; "" if the Host header has it.
	PublicOrigin string
	// LoopbackOnly rejects a request unless its Host header has a loopback name, or the name in PublicOrigin.
	LoopbackOnly bool

	// Without Tokens and SignIn there is no authentication.
	Tokens       *Tokens
	SignIn       SignIn
	SignInHeader string // the header with the JWT; "": Authorization

	MaxInFlight int                   // for each kind of request; 0: DefaultMaxInFlight
	MaxStreams  int                   // 0: DefaultMaxStreams
	Registerer  prometheus.Registerer // nil: no metrics
	Logger      *slog.Logger          // nil: no logs
}

var dimensionName = regexp.MustCompile(`^[a-z][a-z0-9_]*$`)

// reservedParameters returns the names that a dimension must not have.
func reservedParameters() []string {
	return slices.Concat([]string{paramBy, paramDurations, paramOrderStatus, paramPromises, paramMinLive}, listParams(), consistencyParams())
}

// validate returns all errors in o, and sets defaults.
func (o *Options) validate() error {
	var errs []error
	if o.Counts == nil || o.Deliveries == nil && !o.CountsOnly || o.Freshness == nil {
		errs = append(errs, errors.New("api: Counts, Deliveries and Freshness are required"))
	}
	if o.Lifecycle == nil {
		errs = append(errs, errors.New("api: Lifecycle is required"))
	}
	for i, d := range o.Dimensions {
		switch {
		case !dimensionName.MatchString(d):
			errs = append(errs, fmt.Errorf("dimension %q: the name must match %s", d, dimensionName))
		case slices.Contains(reservedParameters(), d):
			errs = append(errs, fmt.Errorf("dimension %q: the name is a query parameter of the API", d))
		case slices.Contains(o.Dimensions[:i], d):
			errs = append(errs, fmt.Errorf("dimension %q: listed twice", d))
		}
	}
	if o.StaleAfter <= 0 || o.MaxStaleness <= 0 || o.ClosedWindow <= 0 {
		errs = append(errs, errors.New("api: StaleAfter, MaxStaleness and ClosedWindow must be positive"))
	}
	if o.MaxInFlight < 0 || o.MaxStreams < 0 {
		errs = append(errs, fmt.Errorf("api: invalid MaxInFlight (%d) or MaxStreams (%d)", o.MaxInFlight, o.MaxStreams))
	}
	for _, origin := range slices.Concat(o.AllowedOrigins, o.ownOrigins()) {
		if err := access.CheckOrigin(origin); err != nil {
			errs = append(errs, fmt.Errorf("invalid CORS origin: %w", err))
		}
	}
	o.SignInHeader = http.CanonicalHeaderKey(cmp.Or(o.SignInHeader, "Authorization"))
	o.MaxInFlight = cmp.Or(o.MaxInFlight, DefaultMaxInFlight)
	o.MaxStreams = cmp.Or(o.MaxStreams, DefaultMaxStreams)
	if o.Groups == nil {
		o.Groups = func(context.Context, *model.GroupQuery) (model.LiveGroups, bool) { return model.LiveGroups{}, false }
	}
	if o.Flow == nil {
		o.Flow = func(context.Context, model.Period, time.Duration) (model.Flow, error) {
			return model.Flow{}, model.ErrNotReady
		}
	}
	if o.RowsPosition == nil {
		o.RowsPosition = func() (model.Position, bool) { return model.Position{}, false }
	}
	if o.KeptSince == nil {
		o.KeptSince = func() int64 { return model.None }
	}
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	return errors.Join(errs...)
}

func (o *Options) ownOrigins() []string {
	if o.PublicOrigin == "" {
		return nil
	}
	return []string{o.PublicOrigin}
}
