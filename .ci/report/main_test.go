package main

import (
	"encoding/json"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestASkipMustNameTestsThatHavePassed(t *testing.T) {
	for reason, want := range map[string]string{
		"CI has TestPasses":                        "",
		"CI has TestPasses/a_case, with one node":  "",
		"it needs MySQL":                           "",
		"CI has the tests of api":                  `e2e TestHeavy is skipped for "the tests of api", which names no test`,
		"CI has TestPasses and TestRenamed":        "e2e TestHeavy is skipped for TestRenamed, which has not passed",
		"make e2e runs it; CI has TestSkipped":     "e2e TestHeavy is skipped for TestSkipped, which has not passed",
		"CI has TestPasses/another_case":           "e2e TestHeavy is skipped for TestPasses/another_case, which has not passed",
		"CI has TestHeavy, but only skips it here": "e2e TestHeavy is skipped for TestHeavy, which has not passed",
	} {
		var events strings.Builder
		for _, e := range []event{
			{Action: "output", Package: "deliverystat/e2e", Test: "TestHeavy", Output: "    heavy_test.go:9: " + reason + "\n"},
			{Action: "skip", Package: "deliverystat/e2e", Test: "TestHeavy"},
			{Action: "skip", Package: "deliverystat/api", Test: "TestSkipped"},
			{Action: "pass", Package: "deliverystat/api", Test: "TestPasses/a_case"},
			{Action: "pass", Package: "deliverystat/api", Test: "TestPasses"},
		} {
			require.NoError(t, json.NewEncoder(&events).Encode(e))
		}
		path := filepath.Join(t.TempDir(), "tests.tsv")
		require.NoError(t, record(strings.NewReader(events.String()), io.Discard, path))

		if err := substitutes(path); want == "" {
			require.NoError(t, err, reason)
		} else {
			require.EqualError(t, err, want)
		}
	}
}
