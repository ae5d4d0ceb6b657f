//go:build !slow

package api_test

import (
	"net/http"
	"testing"
)

// The OpenAPI validator takes five CPU-minutes to compile, so only `make test-slow` links it. It
// runs the same tests, and also validates every response against openapi.yaml.

func loadValidator()                                        {}
func requireDescribed(testing.TB, *http.Request, *response) {}
func requireSchema(testing.TB, string, string)              {}
