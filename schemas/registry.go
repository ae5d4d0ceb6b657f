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
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/twmb/franz-go/pkg/sr"
	"golang.org/x/sync/singleflight"

	"deliverystat/codecs"
	"deliverystat/internal/base/backoff"
	"deliverystat/processors/kafka"
)

// Options configure a Registry.
type Options struct {
	Client  *sr.Client
	Name    string   // of the registry in messages: its addresses
	Sources []string // topics whose records are opened
	// Decoders are those of the sources, by topic. With one, a record waits for the schema of its
	// key only if its value has no delivery ID.
	Decoders map[string]*codecs.Decoder
	Logger   *slog.Logger
	// Registerer gets the metrics; it may be nil.
	Registerer prometheus.Registerer
	// AskAgain is after how long a schema that the registry did not know is asked for
	// again; default a minute.
	AskAgain time.Duration
	// Retry is the most time between two questions to a registry that does not answer;
	// default 5s.
	Retry time.Duration
}

// Registry opens records with the schemas of a registry. Any number of goroutines may use
// one.
type Registry struct {
	o        Options
	asking   singleflight.Group
	requests *prometheus.CounterVec

	mu         sync.Mutex
	known      map[ref]*schema
	waiting    map[place]*wait
	prefetched time.Time // when the schema of a key was last requested without waiting
}

// schema is what the registry said of an ID. That never changes, unless it did not know it.
type schema struct {
	reader reader
	fault  string    // why there is no reader
	until  time.Time // when to ask again; zero for never
}

// reader turns what was written with a schema into JSON.
type reader interface {
	read(payload []byte) ([]byte, error)
}

// maxSchemas is how many are kept before those that the registry does not have are
// forgotten: a topic has a few, but the IDs in damaged records are any.
const maxSchemas = 10_000

// New returns a registry. It asks for nothing yet.
func New(o Options) *Registry {
	if o.AskAgain == 0 {
		o.AskAgain = time.Minute
	}
	if o.Retry == 0 {
		o.Retry = 5 * time.Second
	}
	r := &Registry{o: o, known: map[ref]*schema{}, waiting: map[place]*wait{}}
	r.metrics()
	return r
}

// Open is OpenRecord for a record without topic and headers.
func (r *Registry) Open(key, value []byte) (openKey, openValue []byte, reason codecs.Reason, detail string) {
	record := &kafka.Record{Key: key, Value: value}
	k, v := r.open(record, keyPart), r.open(record, valuePart)
	if k.reason == "" {
		key = k.text
	}
	return key, v.text, v.reason, v.detail
}

// OpenRecord sets the key and the value of to: as JSON where they were written with a schema, and
// else as they are. A value that cannot be opened is rejected for a reason. A key that cannot is left
// as it is: most sources have no use for it, and a number may look like a frame. Every schema must
// be known: see Missing.
func (r *Registry) OpenRecord(record *kafka.Record, to *codecs.Record) (reason codecs.Reason, detail string) {
	k, v := r.open(record, keyPart), r.open(record, valuePart)
	if k.reason != "" {
		k.text = record.Key
	}
	to.Key, to.Value, to.MarksDefaults = string(k.text), v.text, v.protobuf
	return v.reason, v.detail
}

// opened is a key or a value as JSON, or why it is none.
type opened struct {
	text     []byte
	protobuf bool
	reason   codecs.Reason
	detail   string
}

func (r *Registry) open(record *kafka.Record, p part) opened {
	first := opened{text: record.Value}
	if p == keyPart {
		first.text = record.Key
	}
	for i, f := range frames(record, p) {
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
	if f.fault != "" {
		return opened{reason: codecs.UnknownSchema, detail: f.fault}
	}
	r.mu.Lock()
	s := r.known[f.ref]
	r.mu.Unlock()
	if s == nil {
		return opened{reason: codecs.UnknownSchema, detail: fmt.Sprintf("schema %s was not requested", f.ref)} // Missing was not waited for
	}
	if s.fault != "" {
		return opened{reason: codecs.UnknownSchema, detail: s.fault}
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
		return opened{reason: codecs.Unreadable, detail: fmt.Sprintf("value does not match schema %s: %.500v", f.ref, err)}
	}
	return opened{text: text, protobuf: protobuf}
}

// Missing returns nil if r can be opened now. Else it returns what waits until its schemas
// are known, or until ctx ends.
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
	at, offset := place{record.Topic, record.Partition}, record.Offset // the record may be gone by then
	return func(ctx context.Context) { r.wait(ctx, id, at, offset) }
}

// lacks returns the schema of a part of record if the registry has to be asked for it.
func (r *Registry) lacks(record *kafka.Record, p part) (id ref, ok bool) {
	all := frames(record, p)
	for i, f := range all {
		if f.fault == "" && !r.knows(f.ref) && (i == 0 || r.read(all[0]).reason != "") {
			return f.ref, true
		}
	}
	return ref{}, false
}

func (r *Registry) knows(id ref) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.known[id]
	return s != nil && (s.until.IsZero() || time.Now().Before(s.until))
}

// minBackoff is the delay before the first retry of a failed request.
const minBackoff = 200 * time.Millisecond

// wait asks for a schema until the registry has answered.
func (r *Registry) wait(ctx context.Context, id ref, at place, offset int64) {
	retry := backoff.Exponential{Min: minBackoff, Max: r.o.Retry}
	for {
		select {
		case a := <-r.request(id):
			if a.Err == nil {
				r.goesOn(at, true)
				return
			}
			r.stands(at, offset, id, a.Err)
		case <-ctx.Done():
			r.goesOn(at, false)
			return
		}
		if kafka.Pause(ctx, retry.Next()) != nil {
			r.goesOn(at, false)
			return
		}
	}
}

// request asks for a schema, unless that is under way. Nobody has to receive the result.
func (r *Registry) request(id ref) <-chan singleflight.Result {
	return r.asking.DoChan(id.subject+" "+id.String(), func() (any, error) { return nil, r.ask(id) })
}

// answerTimeout bounds a question with all that a schema refers to.
const answerTimeout = 15 * time.Second

// ask asks for a schema and keeps the answer. An error says that there was none.
func (r *Registry) ask(id ref) error {
	ctx, cancel := context.WithTimeout(context.Background(), answerTimeout)
	defer cancel()
	s, err := r.fetch(ctx, id)
	if err != nil {
		r.requests.WithLabelValues("failed").Inc()
		return r.explain(err)
	}
	result := "found"
	if s.fault != "" {
		s.until = time.Now().Add(r.o.AskAgain)
		result = "unknown"
	}
	r.requests.WithLabelValues(result).Inc()
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.known) >= maxSchemas {
		// Those that do not exist come from damaged records, and from keys that are numbers.
		maps.DeleteFunc(r.known, func(_ ref, other *schema) bool { return other.fault != "" })
	}
	r.known[id] = s
	r.known[ref{id: id.id, guid: id.guid}] = s // for Open, which has no topic
	return nil
}

// The error codes of a registry that has answered: it does not have that.
const (
	noSubject = 40401
	noVersion = 40402
	noSchema  = 40403
)

// hasNone reports whether err is the answer that there is no such thing. A 404 without a
// code may be anybody's.
func hasNone(err error) bool {
	answer, ok := errors.AsType[*sr.ResponseError](err)
	return ok && answer.StatusCode == http.StatusNotFound &&
		(answer.ErrorCode == noSubject || answer.ErrorCode == noVersion || answer.ErrorCode == noSchema)
}

func isNotFound(err error) bool {
	answer, ok := errors.AsType[*sr.ResponseError](err)
	return ok && answer.StatusCode == http.StatusNotFound
}

// lookUp requests a schema. The subject selects the context, and qualified references stay in it.
func (r *Registry) lookUp(ctx context.Context, id ref) (sr.Schema, error) {
	ctx = sr.WithParams(ctx, sr.RawParams(url.Values{"referenceFormat": {"qualified"}}))
	if id.guid != "" {
		found, err := r.o.Client.SchemaByGUID(ctx, id.guid)
		return found.Schema, err
	}
	if id.subject != "" {
		// Subjects may also be named after the record type, and then the topic's is unknown or forbidden.
		found, err := r.o.Client.SchemaByID(sr.WithParams(ctx, sr.Subject(id.subject)), int(id.id))
		if answer, ok := errors.AsType[*sr.ResponseError](err); !hasNone(err) && (!ok || answer.StatusCode != http.StatusForbidden) {
			return found, err
		}
	}
	return r.o.Client.SchemaByID(ctx, int(id.id))
}

var errEmpty = errors.New("the response contains no schema")

// fetch asks for a schema and what it refers to, and compiles it. An error says nothing of
// the schema.
func (r *Registry) fetch(ctx context.Context, id ref) (*schema, error) {
	found, err := r.lookUp(ctx, id)
	switch {
	case id.guid != "" && isNotFound(err) && !hasNone(err) && r.Check(ctx) == nil:
		return &schema{fault: fmt.Sprintf("schema %s is named by a GUID in a header, which this registry does not support", id)}, nil
	case hasNone(err): // also how Karapace denies a permission
		return &schema{fault: fmt.Sprintf("schema %s was not found in the registry: it was deleted, the producer uses a different registry, "+
			"or this user may not read its subject", id)}, nil
	case err != nil:
		return nil, err
	case found.Schema == "":
		return nil, errEmpty
	}
	references := references{client: r.o.Client, texts: map[string]string{}}
	if err := references.add(ctx, found.References); hasNone(err) {
		return &schema{fault: fmt.Sprintf("schema %s references a schema that is not in the registry: %v", id, err)}, nil
	} else if err != nil {
		return nil, err
	}
	s := &schema{}
	switch found.Type {
	case sr.TypeAvro:
		s.reader, err = newAvroReader(found.Schema, references.inOrder)
	case sr.TypeProtobuf:
		s.reader, err = newProtobufReader(found.Schema, references.texts)
	default:
		s.reader = notJSON{}
	}
	if err != nil {
		s.fault = fmt.Sprintf("schema %s cannot be used: %.500v", id, err)
	}
	return s, nil
}

// notJSON reads what was written with a JSON schema and is no JSON.
type notJSON struct{}

func (notJSON) read([]byte) ([]byte, error) {
	return nil, errors.New("it is a JSON schema, but the value is not JSON")
}

// references are the schemas that another one refers to, directly or not.
type references struct {
	client  *sr.Client
	texts   map[string]string // by the name that refers to it
	inOrder []string          // each after those that it refers to
}

// maxReferences bounds what one schema refers to.
const maxReferences = 1000

func (r *references) add(ctx context.Context, list []sr.SchemaReference) error {
	for _, reference := range list {
		if _, seen := r.texts[reference.Name]; seen {
			continue
		}
		if len(r.texts) == maxReferences {
			return fmt.Errorf("the schema references more than %d schemas", maxReferences)
		}
		r.texts[reference.Name] = "" // against circles
		// What was deleted softly is still there for those that refer to it.
		found, err := r.client.SchemaByVersion(sr.WithParams(ctx, sr.ShowDeleted), reference.Subject, reference.Version)
		if err != nil {
			return err
		}
		if err := r.add(ctx, found.References); err != nil {
			return err
		}
		r.texts[reference.Name] = found.Schema.Schema
		r.inOrder = append(r.inOrder, found.Schema.Schema)
	}
	return nil
}

// explain says what is wrong with a registry that has not answered as one.
func (r *Registry) explain(err error) error {
	answer, ok := errors.AsType[*sr.ResponseError](err)
	switch {
	case !ok:
		return fmt.Errorf("registry %s: %w", r.o.Name, withoutURL(err))
	case answer.StatusCode == http.StatusUnauthorized, answer.StatusCode == http.StatusForbidden:
		return fmt.Errorf("registry %s rejected the request: authentication or authorization failed (HTTP %d)", r.o.Name, answer.StatusCode)
	case answer.StatusCode == http.StatusNotFound:
		return fmt.Errorf("%s returned HTTP 404 and is not a schema registry: Apicurio's URL ends in /apis/ccompat/v7", r.o.Name)
	default:
		return fmt.Errorf("registry %s returned HTTP %d: %.200s", r.o.Name, answer.StatusCode, strings.Join(strings.Fields(answer.Message), " "))
	}
}

// withoutURL returns the cause of a request's failure, whose text repeats the address.
func withoutURL(err error) error {
	if request, ok := errors.AsType[*url.Error](err); ok {
		return request.Err
	}
	return cmp.Or(errors.Unwrap(err), err)
}

// Check asks the registry for something that each has, and says what is wrong if that
// fails.
func (r *Registry) Check(ctx context.Context) error {
	if _, err := r.o.Client.SupportedTypes(ctx); err != nil {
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
		}, func() float64 { return r.longest(source).Seconds() })
	}
}
