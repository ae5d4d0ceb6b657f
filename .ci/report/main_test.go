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
	for reason, valid := range map[string]bool{
		"CI has TestPasses":                       true,
		"CI has TestPasses/a_case, with one node": true,
		"it needs MySQL":                          true,
		"CI has the tests of api":                 false,
		"CI has TestPasses and TestRenamed":       false,
		"make e2e runs it; CI has TestSkipped":    false,
		"CI has TestFails":                        false,
		"CI has TestPasses/another_case":          false,
		"CI has TestPasses in api":                true,
		"CI has TestPasses in views":              false,
		"CI has TestPasses and TestTwice in cmd":  false,
		"CI has TestTwice in cmd, with one node":  true,
		"CI has TestTwice in api":                 false,
		"CI has TestTwice":                        false,
	} {
		var events strings.Builder
		for _, e := range []event{
			{Action: "output", Package: "deliverystat/e2e", Test: "TestHeavy", Output: "    heavy_test.go:9: " + reason + "\n"},
			{Action: "skip", Package: "deliverystat/e2e", Test: "TestHeavy"},
			{Action: "skip", Package: "deliverystat/api", Test: "TestSkipped"},
			{Action: "fail", Package: "deliverystat/api", Test: "TestFails"},
			{Action: "pass", Package: "deliverystat/api", Test: "TestPasses/a_case"},
			{Action: "pass", Package: "deliverystat/api", Test: "TestPasses"},
			{Action: "pass", Package: "deliverystat/cmd/deliverystat", Test: "TestTwice"},
			{Action: "fail", Package: "deliverystat/api", Test: "TestTwice"},
		} {
			require.NoError(t, json.NewEncoder(&events).Encode(e))
		}
		path := filepath.Join(t.TempDir(), "tests.tsv")
		require.NoError(t, record(strings.NewReader(events.String()), io.Discard, path))

		var list strings.Builder
		err := skipped(&list, path)

		require.Equal(t, "api TestSkipped: \ne2e TestHeavy: "+reason+"\n", list.String())
		if valid {
			require.NoError(t, err, reason)
		} else {
			require.ErrorContains(t, err, "e2e TestHeavy is skipped for", reason)
		}
	}
}
