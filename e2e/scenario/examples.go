package scenario

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/guide"
)

// ReferenceExample returns a marked example. page is relative to docs/reference.
func ReferenceExample(t *testing.T, page, name string) string {
	t.Helper()
	blocks, err := guide.Examples("../../docs/reference/"+page, name)
	require.NoError(t, err)
	return strings.Join(blocks, "")
}

// FirstDayExamples returns marked examples of the guide to the first day as one script.
func FirstDayExamples(t *testing.T, names ...string) (script string) {
	t.Helper()
	for _, name := range names {
		blocks, err := guide.Examples("../../docs/start/first-day.md", name)
		require.NoError(t, err)
		script += blocks[0]
	}
	return script
}

// TableProfile returns the manual's profile with a store and a promise. Each of the settings replaces the line of its
// key under event, or is added. A key without a value removes that line.
func TableProfile(t *testing.T, settings ...string) string {
	t.Helper()
	return ExampleProfile(t, "table", settings)
}

// ExampleProfile is [TableProfile] for any example of the manual's page on change streams.
func ExampleProfile(t *testing.T, example string, settings []string) string {
	t.Helper()
	lines := slices.Collect(strings.Lines(ReferenceExample(t, "change-streams.md", example)))
	for _, setting := range append([]string{"store_id: store_id", "promised_by: promised_by"}, settings...) {
		key, value, _ := strings.Cut(setting, ":")
		lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, "  "+key+":") })
		if value != "" {
			lines = append(lines, "  "+setting+"\n")
		}
	}
	return strings.Join(lines, "")
}

// DeployedFile returns the content of a file below deploy.
func DeployedFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../..", "deploy", path))
	require.NoError(t, err)
	return string(text)
}
