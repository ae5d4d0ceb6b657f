//go:build kubernetes

package kubernetes_test

import (
	"os/exec"

	"github.com/stretchr/testify/require"
)

// requireRepairsByHand cancels orders without events, and follows the runbook: first in a replica's pod, then in a Job.
func requireRepairsByHand(r *reader, p *prometheus, s *shop) {
	r.t.Helper()
	r.exports += "export NAMESPACE=" + namespace + "\n"
	requireCounts := func() {
		p.await(p.panelQueries("production")["Deliveries/Live by status/A"], []string{"status"}, s.live("%"))
	}
	cancel := func() {
		s.sql(`UPDATE deliveries SET status = 'CANCELLED', status_changed_at = at, updated_at = at, closed_at = at
			FROM (SELECT now() - interval '30 seconds' AS at) AS statement
			WHERE delivery_id IN (SELECT delivery_id FROM deliveries WHERE status = 'CREATED' AND delivery_id LIKE 'D-___' LIMIT 43)`)
	}

	cancel()
	r.kubectl("create", "job", "--from=cronjob/"+release+"-database-comparison", "refuses")
	require.Contains(r.t, r.awaitReport("refuses", "complete"), "left 43 (large_share)")
	r.follow(runbooksPage, "save-query")
	report, _, err := try("bash", r.terminal(r.example(runbooksPage, "look"))...)
	var differs *exec.ExitError
	require.ErrorAs(r.t, err, &differs)
	require.Equal(r.t, 1, differs.ExitCode(), report)
	require.Contains(r.t, report, "suspect rows: 43 CANCELLED")
	require.Contains(r.t, r.follow(runbooksPage, "repair"), "43 corrected, 0 remaining")
	requireCounts()

	cancel()
	r.follow(runbooksPage, "look-in-a-job")
	require.Contains(r.t, r.awaitReport("look", "failed"), " 43 different")
	r.follow(runbooksPage, "repair-in-a-job")
	require.Contains(r.t, r.awaitReport("repair", "complete"), "43 corrected, 0 remaining")
	requireCounts()
}

// awaitReport returns the log of reconcile, once a Job has a condition.
func (r *reader) awaitReport(job, condition string) string {
	r.t.Helper()
	r.kubectl("wait", "--for=condition="+condition, "job/"+job, "--timeout=3m")
	return r.kubectl("logs", "job/"+job, "--container=reconcile")
}
