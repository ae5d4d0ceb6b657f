package api

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"strings"
	"time"

	"deliverystat/desk"
	"deliverystat/model"
)

// streamWriteTimeout limits the write of one event. A slower client is disconnected, and resumes with
// Last-Event-ID.
const streamWriteTimeout = 10 * time.Second

const pathStream = "/v1/counts/stream"

const headerLastEventID = "Last-Event-ID"

// streamCounts serves GET /v1/counts/stream.
func (a *API) streamCounts(w http.ResponseWriter, r *http.Request) *problemError {
	snapshot := a.completeCounts()
	q, errs := parseQuery(r.URL.RawQuery, 0, querySpec{dimensions: a.options.Dimensions, filters: true, params: []string{paramBy, paramClosedSince}})
	since, err := parseEventID(r.Header.Get(headerLastEventID))
	if err != nil {
		errs = append(errs, paramError{headerLastEventID, clip(err.Error())})
	}
	if len(errs) > 0 {
		return invalid(errs...)
	}
	if snapshot == nil {
		return problemRecovering.with(detailRecovering)
	}
	if problem := windowProblem(snapshot.Window, q.closedSince); problem != nil && snapshot.Window != nil { // else the stream waits for a window
		return problem
	}
	h := w.Header()
	h.Set("Content-Type", "text/event-stream")
	h.Set("X-Accel-Buffering", "no") // or nginx buffers events
	w.WriteHeader(http.StatusOK)
	if r.Method == http.MethodHead {
		return nil
	}
	a.streamClients.Inc()
	defer a.streamClients.Dec()
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(a.draining, cancel)()
	s := stream{api: a, query: q, since: since, w: w, r: r}
	if err := s.run(ctx); errors.Is(err, os.ErrDeadlineExceeded) {
		a.streamsDropped.Inc()
		return nil
	}
	// The server still writes the end of the response. An error means that the connection is closed.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(streamWriteTimeout))
	return nil
}

// stream is the state of one client.
type stream struct {
	api   *API
	query query
	since model.Position // from Last-Event-ID; no earlier counts are sent
	w     http.ResponseWriter
	r     *http.Request

	sent    *bodies       // the newest counts sent; nil after other events than as_of
	problem problemType   // the problem in the last event, if any
	stale   bool          // as reported in that event
	sentAt  time.Time     // the time of that event's frame
	desk    *desk.InForce // the state that the last desk event announced
}

// errUnauthorized ends a stream whose token was revoked or has expired.
var errUnauthorized = errors.New("the client is no longer authorized")

// run sends events until ctx ends, the client is no longer authorized, or a write fails.
func (s *stream) run(ctx context.Context) error {
	now, next := s.api.feed.join()
	defer s.api.feed.leave()
	// Clients that a stopping replica disconnects together should not reconnect together.
	if err := s.write(fmt.Appendf(nil, "retry: %d\n", 1000+rand.IntN(2000))); err != nil {
		return err
	}
	for {
		if err := s.send(ctx, now); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-next:
		}
		if !s.api.caller(s.r).Read {
			return errUnauthorized
		}
		now, next = s.api.feed.now()
	}
}

// send writes the events of a frame, unless the client is up to date.
func (s *stream) send(ctx context.Context, now *frame) error {
	problem := s.problemOf(now)
	needsCounts := problem == nil && !now.bodies.same(s.sent)
	switch {
	// A frame that was published during the last wait for groups has an outdated state.
	case s.query.by != "" && (needsCounts || now.at.Before(s.sentAt)):
		return s.sendGroups(ctx, now)
	case needsCounts:
		return s.sendCounts(now, now.bodies.get(s.api, s.query.countsKey()).head, "")
	default:
		return s.sendState(now, problem)
	}
}

// sendGroups sends groups that are at least as new as a frame. It shares them with requests to /v1/counts that
// have the same parameters; those are computed one after the other, so the position never decreases.
func (s *stream) sendGroups(ctx context.Context, oldest *frame) error {
	a := s.api
	key := aggregateKey{path: pathCounts, query: s.query.values.Encode()}
	result, err := a.shareAggregate(ctx, key, &s.query, func(got *reading) bool {
		return got.snapshot == oldest.snapshot || got.now.After(oldest.at)
	})
	// That can take seconds, so the authorization and the freshness are read again.
	switch {
	case !a.caller(s.r).Read:
		return errUnauthorized
	case err != nil && ctx.Err() != nil:
		return err
	case err != nil:
		return s.sendState(a.newFrame(), aggregateProblem(err))
	}
	now := a.frameOf(result.snapshot)
	if problem := s.problemOf(now); problem != nil || now.bodies.same(s.sent) {
		return s.sendState(now, problem)
	}
	return s.sendCounts(now, result.head, withWarning(now.bodies.warnings, result.warning))
}

// sendCounts sends a counts event. warnings is the encoded JSON member, or empty if head contains it.
func (s *stream) sendCounts(now *frame, head *content, warnings string) error {
	if !s.api.sending.acquire(head) {
		return s.sendState(now, problemOverloaded.with(detailSending))
	}
	defer s.api.sending.release(head)
	s.sent, s.since = now.bodies, model.Position{}
	s.problem, s.stale, s.sentAt = problemType{}, now.stale, now.at
	return s.write(now.countsStart, head.bytes, []byte(warnings), now.countsEnd, s.deskEvent(now))
}

// sendState sends an unavailable event if there is a problem, and else an as_of event, unless that would be a repetition.
func (s *stream) sendState(now *frame, problem *problemError) error {
	var why problemType
	if problem != nil {
		if len(problem.Errors) > 0 { // the window has moved on
			problem = problemWindowUnavailable.with(problem.Errors[0].Parameter + " " + problem.Errors[0].Detail)
		}
		why = problem.problemType
	}
	if why == s.problem && now.stale == s.stale && now.at.Sub(s.sentAt) < feedInterval {
		return s.write(s.deskEvent(now)) // the client has just received this state
	}
	s.problem, s.stale, s.sentAt = why, now.stale, now.at
	if problem == nil {
		return s.write(now.age(), s.deskEvent(now))
	}
	s.sent = nil
	return s.write(now.unavailable(why, problem.Detail), s.deskEvent(now))
}

// deskEvent returns nil if the client knows the desk's state. It is sent last, because a stream begins with the counts.
func (s *stream) deskEvent(now *frame) []byte {
	if now.desk == s.desk {
		return nil
	}
	change := deskChange{before: s.desk, after: now.desk}
	s.desk = now.desk
	return s.api.deskEvent(change, s.query.where)
}

// write does not join the parts, because clients share a body that can have megabytes.
func (s *stream) write(parts ...[]byte) error {
	// This replaces the server's WriteTimeout, which covers the entire response.
	control := http.NewResponseController(s.w)
	if err := control.SetWriteDeadline(time.Now().Add(streamWriteTimeout)); err != nil {
		return err
	}
	for _, part := range parts {
		if _, err := s.w.Write(part); err != nil {
			return err
		}
	}
	if err := control.Flush(); err != nil {
		return err
	}
	return control.SetWriteDeadline(time.Time{}) // HTTP/2 resets a stream at its deadline, even between writes
}

// problemOf returns why the counts of a frame cannot be sent, or nil.
func (s *stream) problemOf(now *frame) *problemError {
	switch {
	case now.tooStale:
		return problemTooStale.with("the staleness of the counts is unknown or exceeds " + s.api.options.MaxStaleness.String())
	case !s.query.countedIn(now.snapshot):
		return problemGroupsUnavailable.with(detailGroups)
	case (s.since.TopicID == "" || s.since.TopicID == now.snapshot.Position.TopicID) && !now.snapshot.Position.Reaches(s.since):
		return problemPositionNotReached.with("this replica has not reached position " + s.since.String() + " of the last event yet")
	}
	return windowProblem(now.snapshot.Window, s.query.closedSince)
}

// eventID returns the ID with which a client resumes. It includes the topic ID, because the offsets of
// a recreated topic start again.
func eventID(p model.Position) string { return p.String() + "@" + p.TopicID }

// parseEventID parses the result of eventID, or a bare position, which refers to the current topic. ""
// is the zero position.
func parseEventID(id string) (model.Position, error) {
	offsets, topic, _ := strings.Cut(id, "@")
	p, err := model.ParsePosition(offsets, 0)
	if err != nil && offsets != "" {
		return model.Position{}, fmt.Errorf("is not an event ID of this stream: %w", err)
	}
	p.TopicID = topic
	return p, nil
}
