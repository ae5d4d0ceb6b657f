package harness

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/replica"
)

// AwaitWarningTypes waits until the counts have exactly these warnings, in alphabetical order.
func AwaitWarningTypes(t *testing.T, r *replica.Replica, want ...string) {
	t.Helper()
	Eventually(t, fmt.Sprintf("replica %s warns of %v", r.Name, want), func() (string, bool) {
		body := AwaitResponse(t, r, "counts")
		return string(body), slices.Equal(want, WarningTypesIn(t, body))
	})
}

// WarningTypesIn returns the sorted types of the warnings in a response.
func WarningTypesIn(t *testing.T, body json.RawMessage) (types []string) {
	t.Helper()
	var response struct{ Warnings []struct{ Type string } }
	require.NoError(t, json.Unmarshal(body, &response))
	for _, w := range response.Warnings {
		types = append(types, w.Type)
	}
	slices.Sort(types)
	return types
}

// WarningTypes returns the type of each warning, in the given order.
func WarningTypes(warnings []replica.Warning) (types []string) {
	for _, w := range warnings {
		types = append(types, w.Type)
	}
	return types
}

// RereadInDetail matches the reread command that a warning prints.
var RereadInDetail = regexp.MustCompile(`deliverystat (reread(?: t\d+-[\w-]+)?(?: --[\w=:-]+)*)`)

// PrintedReread requires a warning, and returns the reread that it prints.
func (d *Deployment) PrintedReread(r *replica.Replica, warning string) []string {
	d.T.Helper()
	warnings := d.CountsAtEnd(r).Warnings
	i := slices.IndexFunc(warnings, func(w replica.Warning) bool { return w.Type == warning })
	require.GreaterOrEqual(d.T, i, 0, "no %s among %+v", warning, warnings)
	printed := RereadInDetail.FindStringSubmatch(warnings[i].Detail)
	require.NotNil(d.T, printed, warnings[i].Detail)
	return strings.Fields(printed[1])
}
