package api

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/go-chi/chi/v5"

	"deliverystat/desk"
	"deliverystat/model"
)

// rules is the response of GET /v1/rules.
type rules struct {
	Version    int64              `json:"version"`
	StuckAfter []desk.Limit       `json:"stuck_after"`
	Defaults   []defaultThreshold `json:"defaults"`
	Changes    []desk.Limit       `json:"changes"`

	SilentAfter  thresholdRule `json:"silent_after"`
	AtRiskWithin thresholdRule `json:"at_risk_within"`
	WorkingDays  workingDays   `json:"working_days"`

	Unreachable *unreachable `json:"unreachable,omitempty"`

	Owners []string   `json:"owners,omitempty"`
	You    callerInfo `json:"you"`
}

// thresholdRule has the thresholds of one rule.
type thresholdRule struct {
	Thresholds []desk.Limit       `json:"thresholds"`
	Defaults   []defaultThreshold `json:"defaults"`
	Changes    []desk.Limit       `json:"changes"`
}

// unreachable names the statuses in which a delivery is abandoned before it exceeds a threshold.
type unreachable struct {
	AbandonAfter int64    `json:"abandon_after_seconds"`
	StuckAfter   []string `json:"stuck_after,omitempty"`
	SilentAfter  []string `json:"silent_after,omitempty"`
}

type workingDays struct {
	Version   int64           `json:"version"`
	Calendars []desk.Calendar `json:"calendars"`
	Changes   []desk.Calendar `json:"changes"`
}

// defaultThreshold is the threshold of a status for which none is set.
type defaultThreshold struct {
	Status string `json:"status"`
	After  *int64 `json:"after_seconds"`
}

// callerInfo describes the caller and its permissions.
type callerInfo struct {
	Name      string `json:"name"`
	MayChange bool   `json:"may_change"`
	WhyNot    string `json:"why_not,omitempty"`
	MayClose  bool   `json:"may_close,omitempty"`
	SignedIn  bool   `json:"signed_in,omitempty"`
	Tokens    bool   `json:"tokens_accepted,omitempty"`
}

func (a *API) showRules(sender caller) *rules {
	inForce := a.inForce()
	state := inForce.State
	stuck := a.showRule(state.Thresholds(desk.StuckAfter), func(s model.Status) time.Duration { return a.options.StuckAfter[s] })
	out := &rules{
		Version: state.Version(), StuckAfter: stuck.Thresholds, Defaults: stuck.Defaults, Changes: stuck.Changes,
		SilentAfter:  a.showRule(state.Thresholds(desk.SilentAfter), func(model.Status) time.Duration { return 0 }),
		AtRiskWithin: a.showRule(state.Thresholds(desk.AtRiskWithin), func(model.Status) time.Duration { return desk.DefaultMargin }),
		WorkingDays:  workingDays{state.WorkingDays.Version, append([]desk.Calendar{}, state.WorkingDays.Calendars...), append([]desk.Calendar{}, state.WorkingDays.Changes...)},
		You:          callerInfo{Name: sender.Name, SignedIn: sender.credential == byJWT, WhyNot: cmp.Or(sender.writeDenied(), a.deskDisabled())},
	}
	out.Unreachable = a.showUnreachable(inForce.Limits)
	out.Owners, out.You.Tokens = owners(state), a.options.Tokens != nil
	out.You.MayChange, out.You.MayClose = out.You.WhyNot == "", a.closeDenied(sender) == ""
	return out
}

// showUnreachable returns nil if all thresholds can be reached.
func (a *API) showUnreachable(limits *model.Limits) *unreachable {
	statusesOf := func(thresholds *model.Limits) []string {
		return limits.Unreachable(thresholds, a.options.Lifecycle, a.options.AbandonAfter, time.Now())
	}
	out := &unreachable{int64(a.options.AbandonAfter / time.Second), statusesOf(limits), statusesOf(limits.Silence)}
	if out.StuckAfter == nil && out.SilentAfter == nil {
		return nil
	}
	return out
}

func (a *API) showRule(set *desk.Limits, defaultOf func(model.Status) time.Duration) thresholdRule {
	// Empty lists are encoded as [], not null.
	out := thresholdRule{Thresholds: append([]desk.Limit{}, set.Valid(time.Now())...), Changes: append([]desk.Limit{}, set.Changes...)}
	for _, s := range a.encoder.live {
		d := defaultThreshold{Status: s.name}
		if after := defaultOf(s.status); after > 0 {
			d.After = new(int64(max(time.Second, after.Round(time.Second)) / time.Second))
		}
		out.Defaults = append(out.Defaults, d)
	}
	return out
}

// getRules serves GET /v1/rules.
func (a *API) getRules(w http.ResponseWriter, r *http.Request) *problemError {
	if errs := noParameters(r.URL.RawQuery); len(errs) > 0 {
		return invalid(errs...)
	}
	if problem := a.deskUnread(); problem != nil {
		return problem
	}
	respondJSON(w, r, a.showRules(a.caller(r)))
	return nil
}

// changeThreshold serves PUT and DELETE of /v1/rules/RULE/{status}.
func (a *API) changeThreshold(rule desk.Rule, w http.ResponseWriter, r *http.Request) *problemError {
	sender, problem := a.authorizeChange(w, r)
	if problem != nil {
		return problem
	}
	name, err := url.PathUnescape(chi.URLParam(r, "status"))
	statuses := (&desk.Terms{Lifecycle: a.options.Lifecycle}).Statuses(name)
	if _, known := a.options.Lifecycle.Find(statuses[0]); err != nil || !known {
		return problemUnknownStatus.with(fmt.Sprintf("%q is not a status of the lifecycle: see /v1/statuses", clip(name)))
	}
	fields := []string{"after", "until", "zone", "by"}
	if r.Method == http.MethodDelete {
		fields = []string{"by"}
	}
	c, errs := readBody(w, r, fields...)
	now := time.Now()
	terms, more := a.terms(&c, now)
	values, malformed := splitQuery(r.URL.RawQuery)
	errs = append(errs, malformed...)
	onlyTemporary := false
	if r.Method == http.MethodDelete && values.Has("only") {
		if onlyTemporary = slices.Equal(values["only"], []string{"temporary"}); !onlyTemporary {
			errs = append(errs, paramError{"only", "must be temporary, and given only once"})
		}
		values.Del("only")
	}
	dimension, value, whereErrs := a.where(values)
	if errs = slices.Concat(errs, more, whereErrs); len(errs) > 0 {
		return invalid(errs...)
	}
	var thresholds []desk.Limit
	if r.Method == http.MethodDelete {
		thresholds, err = terms.Removals(name, dimension, value)
		for i := range thresholds {
			thresholds[i].OnlyTemporary = onlyTemporary
		}
	} else {
		thresholds, err = terms.Limits(rule, name, dimension, value, c.After, c.Until)
	}
	if err != nil {
		return changeProblem(r, err)
	}
	return a.saveRule(w, r, sender, c.By, func(state *desk.State, by string) ([]desk.Record, error) {
		return state.SetThresholds(rule, thresholds, by, now)
	})
}

// changeWorkingDays serves PUT and DELETE of /v1/rules/working-days.
func (a *API) changeWorkingDays(w http.ResponseWriter, r *http.Request) *problemError {
	sender, problem := a.authorizeChange(w, r)
	if problem != nil {
		return problem
	}
	fields := []string{"days", "zone", "holidays", "version", "by"}
	if r.Method == http.MethodDelete {
		fields = []string{"by"}
	}
	c, errs := readBody(w, r, fields...)
	terms, more := a.terms(&c, time.Now())
	values, malformed := splitQuery(r.URL.RawQuery)
	dimension, value, whereErrs := a.where(values)
	if errs = slices.Concat(errs, malformed, more, whereErrs); len(errs) > 0 {
		return invalid(errs...)
	}
	calendar, err := terms.CalendarRemoval(dimension, value)
	if r.Method == http.MethodPut {
		calendar, err = terms.Calendar(dimension, value, strings.Join(c.Days, ","), c.Zone, c.Holidays)
	}
	if err != nil {
		return changeProblem(r, err)
	}
	return a.saveRule(w, r, sender, c.By, func(state *desk.State, by string) ([]desk.Record, error) {
		if c.Version != nil {
			if err := state.WorkingDays.CheckUnchanged(calendar, *c.Version); err != nil {
				return nil, err
			}
		}
		return state.SetCalendar(calendar, by, terms.Now)
	})
}

// saveRule commits a change in the name of its author, and responds with all rules.
func (a *API) saveRule(w http.ResponseWriter, r *http.Request, sender caller, by string, decide func(*desk.State, string) ([]desk.Record, error)) *problemError {
	by, err := sender.author(by)
	if err == nil {
		err = a.options.Desk.Change(r.Context(), func(state *desk.State) ([]desk.Record, error) { return decide(state, by) })
	}
	if err != nil {
		return changeProblem(r, err)
	}
	respondChanged(w, r, a.showRules(sender))
	return nil
}

// where reads the value of a dimension that a rule applies to.
func (a *API) where(values url.Values) (dimension, value string, errs []paramError) {
	for name, given := range values {
		switch {
		case strings.HasPrefix(name, attributePrefix):
			errs = append(errs, paramError{clip(name), errAttributesNeedLive.Error()})
		case !countable(name):
			errs = append(errs, paramError{clip(name), "unknown parameter; valid parameters: " + listOf(a.options.Dimensions)})
		case len(given) > 1:
			errs = append(errs, paramError{name, "given more than once"})
		case dimension != "":
			errs = append(errs, paramError{name, "cannot be combined with " + dimension + ": a rule applies to one value of one dimension"})
		default:
			dimension, value = name, given[0]
		}
	}
	return dimension, value, sortErrors(errs)
}
