//go:build slow && !race

package api_test

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/go-chi/chi/v5"
	"github.com/pb33f/libopenapi"
	validator "github.com/pb33f/libopenapi-validator"
	"github.com/pb33f/libopenapi-validator/config"
	verrors "github.com/pb33f/libopenapi-validator/errors"
	"github.com/pb33f/libopenapi-validator/responses"
	"github.com/pb33f/libopenapi-validator/schema_validation"
	v3 "github.com/pb33f/libopenapi/datamodel/high/v3"
	"github.com/stretchr/testify/require"

	"deliverystat/api"
)

// description is openapi.yaml, ready to validate responses.
type description struct {
	document libopenapi.Document
	model    *v3.Document
	full     validator.Validator // status, headers, body; nothing undeclared
	bodyless validator.Validator // the same without the body
	schemas  schema_validation.SchemaValidator
}

// strict lets nothing pass that the description does not declare, except headers
// that are about the transfer of any message, or about CORS.
func strict(more ...config.Option) []config.Option {
	return append([]config.Option{
		config.WithStrictMode(), config.WithFormatAssertions(),
		config.WithStrictIgnoredHeaders("Content-Type", "Content-Length", "Date",
			"Access-Control-Allow-Origin", "Access-Control-Allow-Credentials", "Access-Control-Expose-Headers"),
	}, more...)
}

var describe = sync.OnceValue(func() *description {
	document, err := libopenapi.NewDocument(api.Spec())
	if err != nil {
		panic(err)
	}
	model, err := document.BuildV3Model()
	if err != nil {
		panic(err)
	}
	d := &description{
		document: document,
		model:    &model.Model,
		full:     validator.NewValidatorFromV3Model(&model.Model, strict()...),
		bodyless: validator.NewValidatorFromV3Model(&model.Model, strict(config.WithoutResponseBodyValidation())...),
		schemas:  schema_validation.NewSchemaValidator(strict()...),
	}
	d.full.SetDocument(document)
	return d
})

// loadValidator must be called outside of a synctest bubble, because loading starts goroutines.
func loadValidator() { describe() }

// requireDescribed validates the status, headers and body of a response against openapi.yaml.
func requireDescribed(t testing.TB, r *http.Request, a *response) {
	t.Helper()
	d, response, body := describe(), a.Response, a.body
	var errs []*verrors.ValidationError
	switch problem := undescribedProblem(r, a); problem {
	case "":
		asGet := r.Clone(t.Context())
		if r.Method == http.MethodHead {
			asGet.Method = http.MethodGet
		}
		if dir, ok := strings.CutSuffix(r.URL.Path, "/."); ok {
			asGet.URL = r.URL.ResolveReference(&url.URL{Path: dir + "/D"}) // the validator takes this ID for none
		}
		response.Body = io.NopCloser(bytes.NewReader(body))
		v := d.full
		if len(body) == 0 {
			v = d.bodyless
		}
		_, errs = v.ValidateHttpResponse(asGet, response)
	default: // of no operation: described among the components
		described := d.model.Components.Responses.GetOrZero(problem)
		require.NotNil(t, described)
		_, errs = responses.ValidateResponseHeaders(r, response, described.Headers, r.URL.Path, response.Status, strict()...)
		if r.Method != http.MethodHead {
			_, more := d.schemas.ValidateSchemaBytes(d.model.Components.Schemas.GetOrZero("Problem").Schema(), body)
			errs = append(errs, more...)
		}
	}
	for _, f := range errs {
		t.Errorf("%s %s: %d: %s: %s %v", r.Method, r.URL, response.StatusCode, f.Message, f.Reason, f.SchemaValidationErrors)
	}
	if t.Failed() {
		t.Fatalf("the response is not as described: %v %s", response.Header, body)
	}
}

// requireSchema validates JSON against a named schema of openapi.yaml.
func requireSchema(t testing.TB, schema, data string) {
	t.Helper()
	d := describe()
	_, errs := d.schemas.ValidateSchemaBytes(d.model.Components.Schemas.GetOrZero(schema).Schema(), []byte(data))
	for _, f := range errs {
		t.Errorf("%s: %s: %s %v", data, f.Message, f.Reason, f.SchemaValidationErrors)
	}
}

// undescribedProblem names the described response of a problem that belongs to no
// operation, or "".
func undescribedProblem(r *http.Request, a *response) string {
	switch {
	case a.StatusCode == http.StatusMethodNotAllowed:
		return "MethodNotAllowed"
	case a.StatusCode == http.StatusNotFound && !describedPath(r.URL.EscapedPath()):
		return "NoSuchPath"
	default:
		return ""
	}
}

// describedPath reports whether a path is one of the description.
func describedPath(path string) bool {
	for template := range describe().model.Paths.PathItems.KeysFromOldest() {
		pattern := regexp.MustCompile(`\{[^}]+\}`).ReplaceAllString(template, "[^/]+")
		if regexp.MustCompile("^" + pattern + "$").MatchString(path) {
			return true
		}
	}
	return false
}

func TestDescriptionIsValid(t *testing.T) {
	t.Parallel()
	ok, errs := describe().full.ValidateDocument()
	for _, f := range errs {
		t.Errorf("%s: %s %v", f.Message, f.Reason, f.SchemaValidationErrors)
	}
	require.True(t, ok)
}

func TestEveryRouteIsDescribedAndTheReverse(t *testing.T) {
	t.Parallel()
	var routes, described []string
	err := chi.Walk(newWorld(t).api(t).Routes(), func(method, pattern string, _ http.Handler, _ ...func(http.Handler) http.Handler) error {
		routes = append(routes, method+" "+pattern)
		return nil
	})
	require.NoError(t, err)
	ids := map[string]string{}
	for path, item := range describe().model.Paths.PathItems.FromOldest() {
		for method, operation := range item.GetOperations().FromOldest() {
			route := strings.ToUpper(method) + " " + path
			described = append(described, route)
			require.NotEmpty(t, operation.OperationId, route)
			require.Empty(t, ids[operation.OperationId], "operationId of two operations")
			ids[operation.OperationId] = route
		}
	}
	require.ElementsMatch(t, routes, described)
}

// An example that fails its own schema misleads readers.
func TestExamplesAgreeWithTheirSchemas(t *testing.T) {
	t.Parallel()
	d, n := describe(), 0
	for path, item := range d.model.Paths.PathItems.FromOldest() {
		for _, operation := range item.GetOperations().FromOldest() {
			for code, response := range operation.Responses.Codes.FromOldest() {
				for _, media := range response.Content.FromOldest() {
					var examples []any
					if media.Example != nil {
						var v any
						require.NoError(t, media.Example.Decode(&v))
						examples = append(examples, v)
					}
					for _, e := range media.Examples.FromOldest() {
						var v any
						require.NoError(t, e.Value.Decode(&v))
						examples = append(examples, v)
					}
					for _, v := range examples {
						n++
						body, err := json.Marshal(v)
						require.NoError(t, err)
						_, errs := d.schemas.ValidateSchemaBytes(media.Schema.Schema(), body)
						for _, f := range errs {
							t.Errorf("%s %s: %s: %s %v", path, code, f.Message, f.Reason, f.SchemaValidationErrors)
						}
					}
				}
			}
		}
	}
	require.Greater(t, n, 20)
}
