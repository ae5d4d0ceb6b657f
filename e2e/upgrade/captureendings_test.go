//go:build e2e

package upgrade_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/e2e/replica"
)

// leaveEndings stores what only semantics version 4 has: endings, rows with a history, promises and removals.
// The events that follow the capture count correctly only if all of those were read.
func leaveEndings(d *harness.Deployment, in *installation, r *replica.Replica) {
	const each = 6 // deliveries of a kind, so that both partitions get some
	at := func(hours float64) string {
		return in.start.Add(time.Duration(hours * float64(time.Hour))).Format(time.RFC3339)
	}
	events := func(kind, status string, hours float64, more ...string) (records []kafka.Record) {
		for i := range each {
			records = append(records, in.happened(fmt.Sprintf("%s-%d", kind, i), status, hours, more...))
		}
		return records
	}
	for _, kind := range []string{"ended", "returned", "reused"} {
		d.Produce(slices.Concat(events(kind, "CREATED", 0, "region", "seoul", "promised_by", at(2)), events(kind, "DELIVERED", 1))...)
	}
	d.Produce(slices.Concat(
		events("reused", "CREATED", 72, "region", "busan"),
		events("promised", "CREATED", 72, "region", "busan", "starts_at", at(73), "promised_by", at(74)),
		events("promised", "ASSIGNED", 73, "promised_by", at(75)),
		events("punctual", "CREATED", 72, "promised_by", at(74)), events("punctual", "DELIVERED", 73),
		events("reopened", "CANCELLED", 72), events("reopened", "DELIVERING", 73),
		events("removed", "ASSIGNED", 73),
	)...)
	d.CountsAtEnd(r)
	d.MustRun([]string{"remove"}, "removed-1", "removed-2", "--by=kim", "--reason=test orders")

	desk := d.Serve(in.Prefix+"desk", slices.Concat(in.Serve, harness.DeskFlags(d.T)[:1], []string{"--roles=api"})...)
	harness.AwaitReady(d.T, desk)
	for path, rule := range map[string]string{
		"silent-after/ASSIGNED":    `{"after":"2h"}`,
		"at-risk-within/ASSIGNED":  `{"after":"20m"}`,
		"working-days?region=jeju": `{"days":["Mon-Fri"],"zone":"Asia/Seoul"}`,
	} {
		code, body := harness.RequestAs(d.T, desk, "kim", http.MethodPut, "/v1/rules/"+path, rule)
		require.Equal(d.T, http.StatusOK, code, body)
	}
	harness.Eventually(d.T, "the three rules on replica "+r.Name, func() (string, bool) {
		rules := string(ask(d.T, r, "rules"))
		return rules, strings.Contains(rules, `"version":3`)
	})
	require.NoError(d.T, desk.Kill())

	in.next(slices.Concat(
		events("ended", "PICKED_UP", 0.5), events("ended", "DELIVERED", 76), // neither counts again
		events("returned", "RETURNING", 3), // reopens them, with the region and the promise of the ending
		events("removed", "CREATED", 72),   // older than the removal
		events("promised", "DELIVERED", 76),
	)...)
}
