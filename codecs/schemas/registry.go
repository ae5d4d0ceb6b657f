package schemas

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/twmb/franz-go/pkg/sr"
	"golang.org/x/sync/singleflight"

	"deliverystat/codecs/input"
	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/model"
)

// Options configure a Registry.
type Options struct {
	Client  *sr.Client
	Name    string   // of the registry in messages: its addresses
	Sources []string // topics whose records are decoded
	// Decoders are those of the sources, by topic. With one, a record waits for the schema of its
	// key only if its value has no delivery ID.
	Decoders map[string]*input.Decoder
	Logger   *slog.Logger
	// Registerer gets the metrics; it may be nil.
	Registerer prometheus.Registerer
	// AskAgain is how long a "not found" response is cached. The default is one minute.
	AskAgain time.Duration
	// Retry is the maximum backoff between requests to a failing registry. The default is 5s.
	Retry time.Duration
}

// Registry decodes records with the schemas of a schema registry. It is safe for concurrent use.
type Registry struct {
	o        Options
	inFlight singleflight.Group
	requests *prometheus.CounterVec

	unreachableAt atomic.Int64 // of the last request that got no response, in Unix nanoseconds

	mu         sync.Mutex
	known      map[ref]*schema
	waiting    map[topicPartition]*wait
	prefetched time.Time // when the schema of a key was last requested without waiting
}

// schema is the cached response for an ID. Only a failed lookup expires.
type schema struct {
	reader  reader
	reason  model.Reason // of the rejection, if there is no reader
	problem string       // why there is none
	until   time.Time    // when the entry expires; zero for never
}

func missingSchema(format string, args ...any) *schema {
	return &schema{reason: model.UnknownSchema, problem: fmt.Sprintf(format, args...)}
}

func (s *schema) isMissing() bool { return s.reason == model.UnknownSchema }

// reader converts the payloads of one schema to JSON.
type reader interface {
	read(payload []byte) ([]byte, error)
}

// maxSchemas is the cache size at which failed lookups are evicted. A topic has few schemas, but
// corrupt records have arbitrary IDs.
const maxSchemas = 10_000

// New returns a registry. It sends no request.
func New(o Options) *Registry {
	o.AskAgain = cmp.Or(o.AskAgain, time.Minute)
	o.Retry = cmp.Or(o.Retry, 5*time.Second)
	r := &Registry{o: o, known: map[ref]*schema{}, waiting: map[topicPartition]*wait{}}
	r.metrics()
	return r
}

// Open is OpenRecord for a record without topic and headers.
func (r *Registry) Open(key, value []byte) (openKey, openValue []byte, reason model.Reason, detail string) {
	record := &kafka.Record{Key: key, Value: value}
	v := r.open(record, valuePart)
	return r.openKey(record), v.text, v.reason, v.detail
}

// OpenRecord sets the key and value of to, converted to JSON if they have a schema. It returns a
// rejection reason if the value cannot be decoded. An undecodable key is left unchanged, because
// most sources do not need it and a number can look like a frame. Call Missing first.
func (r *Registry) OpenRecord(record *kafka.Record, to *input.Record) (reason model.Reason, detail string) {
	v := r.open(record, valuePart)
	to.Key, to.Value, to.MarksDefaults = string(r.openKey(record)), v.text, v.protobuf
	return v.reason, v.detail
}

func (r *Registry) openKey(record *kafka.Record) []byte {
	if k := r.open(record, keyPart); k.reason == "" {
		return k.text
	}
	return record.Key
}

// opened is a key or a value as JSON, or the reason for its rejection.
type opened struct {
	text     []byte
	protobuf bool
	reason   model.Reason
	detail   string
}

func (r *Registry) open(record *kafka.Record, p part) opened {
	first := opened{text: record.Value}
	if p == keyPart {
		first.text = record.Key
	}
	var buffer [maxFrames]frame
	for i, f := range frames(record, p, &buffer) {
		o := r.read(f)
		if o.reason == "" {
			return o
		}
		if i == 0 {
			first = o
		}
	}
	return first
}

func (r *Registry) read(f frame) opened {
	if f.problem != "" {
		return opened{reason: model.UnknownSchema, detail: f.problem}
	}
	s := r.cached(f.ref)
	if s == nil {
		return opened{reason: model.UnknownSchema, detail: fmt.Sprintf("schema %s was not requested", f.ref)} // Missing was not waited for
	}
	if s.problem != "" {
		return opened{reason: s.reason, detail: s.problem}
	}
	var text []byte
	var err error
	messages, protobuf := s.reader.(*protobufReader)
	if protobuf && f.message != "" {
		text, err = messages.readNamed(f.message, f.payload)
	} else {
		text, err = s.reader.read(f.payload)
	}
	if err != nil {
		return opened{reason: model.Unreadable, detail: fmt.Sprintf("value does not match schema %s: %.500v", f.ref, err)}
	}
	return opened{text: text, protobuf: protobuf}
}

// Missing returns nil if record can be decoded now. Otherwise it returns a function that waits
// until the missing schema is fetched or ctx ends.
func (r *Registry) Missing(record *kafka.Record) func(ctx context.Context) {
	id, missing := r.lacks(record, valuePart)
	if !missing {
		if id, missing = r.lacks(record, keyPart); !missing {
			return nil
		}
		if !r.needsKey(record) {
			r.prefetch(id)
			return nil
		}
	}
	at, offset := topicPartition{record.Topic, record.Partition}, record.Offset // the record may be gone by then
	return func(ctx context.Context) { r.wait(ctx, id, at, offset) }
}

// lacks returns a schema of a part of record that is not cached.
func (r *Registry) lacks(record *kafka.Record, p part) (id ref, ok bool) {
	var buffer [maxFrames]frame
	all := frames(record, p, &buffer)
	for i := range all {
		if f := &all[i]; f.problem == "" && !r.isCached(f.ref) && (i == 0 || r.read(all[0]).reason != "") {
			return f.ref, true
		}
	}
	return ref{}, false
}

// cached returns the last response for id, even if it has expired, or nil.
func (r *Registry) cached(id ref) *schema {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.known[id]
}

func (r *Registry) isCached(id ref) bool {
	s := r.cached(id)
	return s != nil && (s.until.IsZero() || time.Now().Before(s.until))
}

// minBackoff is the delay before the first retry of a failed request.
const minBackoff = 200 * time.Millisecond

// wait retries the request for a schema until the registry responds or ctx ends.
func (r *Registry) wait(ctx context.Context, id ref, at topicPartition, offset int64) {
	retry := backoff.Exponential{Min: minBackoff, Max: r.o.Retry}
	for {
		select {
		case a := <-r.request(id):
			if a.Err == nil {
				r.endWait(at, true)
				return
			}
			r.markWaiting(at, offset, id, a.Err)
		case <-ctx.Done():
		}
		if backoff.Pause(ctx, retry.Next()) != nil {
			r.endWait(at, false)
			return
		}
	}
}

// request starts a request for a schema, unless one is in flight. The result may be ignored.
func (r *Registry) request(id ref) <-chan singleflight.Result {
	return r.inFlight.DoChan(id.subject()+" "+id.String(), func() (any, error) { return nil, r.load(id) })
}

// requestTimeout limits the request for a schema and all its references.
const requestTimeout = 15 * time.Second

// load fetches a schema and caches the result. An error means that there was no valid response.
func (r *Registry) load(id ref) error {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	s, err := r.fetchUnlessStarting(ctx, id)
	if err != nil {
		r.noteFailure(err)
		r.requests.WithLabelValues("failed").Inc()
		return r.explain(err)
	}
	result := "found"
	if s.problem != "" {
		s.until = time.Now().Add(r.o.AskAgain)
		result = "unknown"
	}
	r.requests.WithLabelValues(result).Inc()
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.known) >= maxSchemas {
		// Unknown IDs come from corrupt records and numeric keys.
		maps.DeleteFunc(r.known, func(_ ref, other *schema) bool { return other.problem != "" })
	}
	r.known[id] = s
	r.known[ref{id: id.id, guid: id.guid}] = s // for Open, which has no topic
	return nil
}

// explain describes a failed request, with its likely cause.
func (r *Registry) explain(err error) error {
	response, ok := errors.AsType[*sr.ResponseError](err)
	switch {
	case !ok:
		return fmt.Errorf("registry %s: %w", r.o.Name, withoutURL(err))
	case response.StatusCode == http.StatusUnauthorized, response.StatusCode == http.StatusForbidden:
		return fmt.Errorf("registry %s rejected the request: authentication or authorization failed (HTTP %d)", r.o.Name, response.StatusCode)
	case response.StatusCode == http.StatusNotFound:
		return fmt.Errorf("%s returned HTTP 404 and is not a schema registry: Apicurio's URL ends in /apis/ccompat/v7", r.o.Name)
	default:
		return fmt.Errorf("registry %s returned HTTP %d: %.200s", r.o.Name, response.StatusCode, strings.Join(strings.Fields(response.Message), " "))
	}
}

// withoutURL returns the cause of a request's failure, whose text repeats the address.
func withoutURL(err error) error {
	if request, ok := errors.AsType[*url.Error](err); ok {
		return request.Err
	}
	return cmp.Or(errors.Unwrap(err), err)
}

// Check sends a request that every registry supports, and describes a failure.
func (r *Registry) Check(ctx context.Context) error {
	if _, err := r.o.Client.SupportedTypes(ctx); err != nil {
		r.noteFailure(err)
		return r.explain(err)
	}
	return nil
}

func (r *Registry) metrics() {
	f := promauto.With(r.o.Registerer)
	r.requests = f.NewCounterVec(prometheus.CounterOpts{
		Name: "deliverystat_schema_requests_total",
		Help: "Schema requests to the registry, by result: found, unknown, or failed (no valid response).",
	}, []string{"result"})
	for _, result := range []string{"found", "unknown", "failed"} {
		r.requests.WithLabelValues(result)
	}
	for _, source := range r.o.Sources {
		f.NewGaugeFunc(prometheus.GaugeOpts{
			Name:        "deliverystat_source_waiting_seconds",
			Help:        "Longest time that a partition of the source has been waiting for the schema registry; 0 if none is waiting.",
			ConstLabels: prometheus.Labels{"source": source},
		}, func() float64 { return r.maxWait(source).Seconds() })
	}
}
