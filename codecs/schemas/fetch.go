package schemas

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/twmb/franz-go/pkg/sr"

	"deliverystat/model"
)

// The registry's error codes for "not found".
const (
	noSubject = 40401
	noVersion = 40402
	noSchema  = 40403
)

// isRegistryNotFound reports whether the registry responded "not found". A 404 without one of its
// error codes may come from any server.
func isRegistryNotFound(err error) bool {
	response, ok := errors.AsType[*sr.ResponseError](err)
	return ok && response.StatusCode == http.StatusNotFound &&
		(response.ErrorCode == noSubject || response.ErrorCode == noVersion || response.ErrorCode == noSchema)
}

// lookUp requests a schema. The subject selects the context, and qualified references stay in it.
func (r *Registry) lookUp(ctx context.Context, id ref) (sr.Schema, error) {
	ctx = sr.WithParams(ctx, sr.RawParams(url.Values{"referenceFormat": {"qualified"}}))
	if id.guid != "" {
		found, err := r.o.Client.SchemaByGUID(ctx, id.guid)
		return found.Schema, err
	}
	if id.subject() != "" {
		// Subjects may also be named after the record type, and then the topic's is unknown or forbidden.
		found, err := r.o.Client.SchemaByID(sr.WithParams(ctx, sr.Subject(id.subject())), int(id.id))
		if response, ok := errors.AsType[*sr.ResponseError](err); !isRegistryNotFound(err) && (!ok || response.StatusCode != http.StatusForbidden) {
			return found, err
		}
	}
	return r.o.Client.SchemaByID(ctx, int(id.id))
}

var errEmpty = errors.New("the response contains no schema")

// fetch requests a schema with its references, and compiles it. An error says nothing about the
// schema.
func (r *Registry) fetch(ctx context.Context, id ref) (*schema, error) {
	found, err := r.lookUp(ctx, id)
	response, responded := errors.AsType[*sr.ResponseError](err)
	lacksRoute := responded && response.StatusCode == http.StatusNotFound && !isRegistryNotFound(err)
	switch {
	case id.guid != "" && lacksRoute && r.Check(ctx) == nil:
		return missingSchema("schema %s is named by a GUID in a header, which this registry does not support", id), nil
	case isRegistryNotFound(err): // also how Karapace denies a permission
		return missingSchema("schema %s was not found in the registry: it was deleted, the producer uses a different registry, "+
			"or this user may not read its subject", id), nil
	case err != nil:
		return nil, err
	case found.Schema == "":
		return nil, errEmpty
	}
	references := references{client: r.o.Client, texts: map[string]string{}}
	if err := references.add(ctx, found.References); isRegistryNotFound(err) {
		return missingSchema("schema %s references a schema that is not in the registry: %v", id, err), nil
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
		s.reason, s.problem = model.UnusableSchema, fmt.Sprintf("schema %s cannot be used: %.500v", id, err)
	}
	return s, nil
}

// notJSON is the reader for a JSON Schema. Valid JSON never reaches it.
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
		r.texts[reference.Name] = "" // breaks cycles
		// A soft-deleted schema can still be referenced.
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
