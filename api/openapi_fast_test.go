//go:build !slow || race

package api_test

import (
	"net/http"
	"testing"
)

// The OpenAPI validator takes five CPU-minutes to compile, so only the slow tier links it, and only
// without the race detector. That tier also validates every response against openapi.yaml.

func loadValidator()                                        {}
func requireDescribed(testing.TB, *http.Request, *response) {}
func requireSchema(testing.TB, string, string)              {}
