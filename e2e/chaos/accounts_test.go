//go:build chaos

package chaos_test

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/chaos"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
)

// maxAccounted is how many records are looked up one by one.
const maxAccounted = 2000

// requireAccounted checks a response at rest: acknowledged records = counted + ignored + outstanding.
// An event is counted once the timeline of its delivery has shown it.
func (s *shop) requireAccounted(j *checkedResponse) {
	s.T.Helper()
	if len(s.uncounted) > maxAccounted {
		return
	}
	timelines := map[string][]replica.StatusTimes{}
	s.uncounted = slices.DeleteFunc(s.uncounted, func(e chaos.Event) bool {
		if _, asked := timelines[e.Delivery]; !asked {
			timelines[e.Delivery] = s.timeline(e.Delivery, j.AsOf.Position)
		}
		at := e.At.UTC().Format(time.RFC3339)
		return slices.ContainsFunc(timelines[e.Delivery], func(t replica.StatusTimes) bool {
			return (t.Status == e.Status || t.Status == "UNKNOWN") && t.First <= at && at <= t.Last
		})
	})
	missing, bounded := int64(len(s.uncounted)), s.corrected
	outstanding := j.AsOf.RejectedEvents
	for _, w := range j.Warnings {
		switch {
		case w.Reason == "topic_replaced" || w.Type == "event_time_shifted": // their number is unknown
			return
		case w.Type == "events_skipped" || w.Type == "events_lost":
			outstanding, bounded = outstanding+w.Count, true
		}
	}
	if bounded { // offsets are an upper bound of records, and a correction settles no rejected event
		require.LessOrEqual(s.T, missing, outstanding, "acknowledged records that are neither counted nor ignored")
	} else {
		require.Equal(s.T, missing, outstanding, "acknowledged records that are neither counted nor ignored")
	}
}

// timeline returns that of a delivery at a position, nil if the delivery is unknown.
func (s *shop) timeline(id, position string) (timeline []replica.StatusTimes) {
	s.T.Helper()
	harness.Eventually(s.T, "the timeline of "+id, func() (string, bool) {
		a, err := s.replicas[2].Get(s.T.Context(), "/v1/deliveries/"+id+"?wait=5s&min_position="+position)
		require.NoError(s.T, err)
		var d struct {
			Timeline []replica.StatusTimes `json:"timeline"`
		}
		require.NoError(s.T, json.Unmarshal(a.Body, &d))
		timeline = d.Timeline
		return string(a.Body), a.Status == http.StatusOK || a.Status == http.StatusNotFound
	})
	return timeline
}

// prescribed matches the commands in the detail of a warning.
var prescribed = regexp.MustCompile(`deliverystat ((?:reconcile FILE|reread(?: [\w-]+)?|warnings acknowledge \w+)(?: --[\w-]+(?:=[\w:-]+)?)*)`)

// repair runs the first n commands that a warning prescribes, as they are printed. reconcile gets
// the export that it asks for. A reread that further commands follow must say that events remain.
func (s *shop) repair(w *replica.Warning, n int) {
	s.T.Helper()
	commands := prescribed.FindAllStringSubmatch(w.Detail, n)
	require.Len(s.T, commands, n, w.Detail)
	for i, command := range commands {
		args := strings.Fields(command[1])
		if args[0] == "reread" && i < n-1 {
			s.exits(1, args...)
			continue
		}
		if args[0] == "reconcile" {
			args[1], s.corrected = s.file("export.csv", s.oracle.Export()), true
			s.uncounted = nil // a correction restores the status, and not the events before it
		}
		s.command(args...)
	}
	s.acknowledged(nil)
}

// file writes a file, and returns its path.
func (s *shop) file(name, content string) string {
	s.T.Helper()
	path := filepath.Join(s.Dir, name)
	require.NoError(s.T, os.WriteFile(path, []byte(content), 0o600))
	return path
}
