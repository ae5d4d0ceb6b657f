package profile_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
)

func TestAHandwrittenProfileGetsNotesOnItsResult(t *testing.T) {
	var records strings.Builder
	for n := range 12 {
		for hour, step := range []string{"shop PLACED", "carrier IN_LOCKER", "carrier REMINDED"} {
			topic, status, _ := strings.Cut(step, " ")
			ids := map[string]string{"shop": `"id":"W%[1]d"`, "carrier": `"id":"T%[1]d","ref":"W%[1]d"`}[topic]
			value := fmt.Sprintf(`{`+ids+`,"step":%[2]q,"at":"2026-11-30T1%[3]d:00:00Z"}`, n, status, hour)
			fmt.Fprintf(&records, `{"topic":%q,"partition":0,"offset":%d,"key":"k","payload":%q}`+"\n", topic, 3*n+hour, value)
		}
	}
	profile, sample := filepath.Join(t.TempDir(), "mine.yaml"), filepath.Join(t.TempDir(), "sample.jsonl")
	clitest.WriteFile(t, sample, records.String())
	clitest.WriteFile(t, profile, "name: mine\nevent: {delivery_id: id, status: step, occurred_at: at}\n"+
		"lifecycle: [{name: PLACED}, {name: IN_LOCKER, successful: true}, {name: REMINDED}, {name: DONE, terminal: true}]\n")

	got := clitest.Invoke(t, "profile", "check", profile, "--sample", sample)

	require.Zero(t, got.Code, got.Stderr)
	text := strings.Join(strings.Fields(got.Stdout), " ")
	require.Contains(t, text, "Topic shop shares no delivery ID with topic carrier, although ref of carrier links their records.")
	require.Contains(t, text, "Put ref first in the paths of delivery_id")
	require.Contains(t, text, "In 12 deliveries, a live status undid the arrival: REMINDED in 12.")
}
