//go:build e2e

package board_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/kafka"
)

const pickupProfile = `name: lockers
lifecycle:
  - {name: OUT}
  - {name: IN_LOCKER, successful: true}
  - {name: COLLECTED, terminal: true, successful: true}
`

func TestTheThresholdsOfParcelsInLockers(t *testing.T) {
	t.Parallel()
	const day = 24 * 60
	profile := filepath.Join(t.TempDir(), "lockers.yaml")
	require.NoError(t, os.WriteFile(profile, []byte(pickupProfile), 0o600))
	s := startShift(t, "--profile="+profile, "--stuck-after=OUT=3d,IN_LOCKER=4d", "--allowed-lateness=96h")
	events := []kafka.Record{s.RecordWith("waiting", "IN_LOCKER", -2*day), s.RecordWith("silent", "OUT", -2*day)}
	for i := range 101 {
		events = append(events, s.RecordWith(fmt.Sprint("P-", i), "OUT", -1, "region", fmt.Sprint("R-", i)))
	}
	s.Produce(events...)
	s.awaitCounted(t)
	page := s.page
	require.NoError(t, page.Zone("UTC"))
	openThresholds := func(t *testing.T) {
		t.Helper()
		s.open(t, "kim", "status=OUT")
		click(t, page, "#limits-button")
	}
	set := func(t *testing.T, status, after string) {
		t.Helper()
		fillIn(t, page, "#limit-status", status)
		fillIn(t, page, "#limit-after", after)
		click(t, page, "#limit-form button")
	}

	t.Run("the panel has the deadline", func(t *testing.T) {
		s.open(t, "kim", "delivery=waiting")
		deadline := s.MinutesOn(2 * day).UTC()
		require.Regexp(t, deadline.Format("Collect by2 Jan.*15:04"), waitText(t, page, "facts", "Collect by"))
		lookAtAllWidths(t, page, "locker-panel", "facts")
	})
	t.Run("the field follows the status, but keeps what is typed", func(t *testing.T) {
		openThresholds(t)
		waitValue(t, page, valuesOf("#limit-after"), "3 d")
		fillIn(t, page, "#limit-status", "IN_LOCKER")
		waitValue(t, page, valuesOf("#limit-after"), "4 d")
		fillIn(t, page, "#limit-after", "9h")
		fillIn(t, page, "#limit-status", "OUT")
		waitValue(t, page, valuesOf("#limit-after"), "9h")
	})
	t.Run("the dialog says what it leaves out", func(t *testing.T) {
		openThresholds(t)
		waitText(t, page, "limits", "Region: only the 100 largest are offered.")
	})
	t.Run("the changes name their rule", func(t *testing.T) {
		openThresholds(t)
		click(t, page, "#limits-rule [value=silent-after]")
		waitValue(t, page, texts("#limits summary"), "Changes: Silence")
	})
	t.Run("a calendar needs a working day", func(t *testing.T) {
		s.open(t, "kim", "")
		openWorkingDays(t, page)
		do(t, page, `for (const box of document.querySelectorAll("#calendar-days :checked")) box.click();`)
		click(t, page, "#calendar-form button")
		waitValue(t, page, texts("#limits-error"), "Not saved: select at least one working day.")
	})
	t.Run("silence in all statuses leaves out a locker", func(t *testing.T) {
		s.open(t, "kim", "")
		click(t, page, "#limits-button")
		click(t, page, "#limits-rule [value=silent-after]")
		set(t, "all", "1d")
		waitValue(t, page, listedIDs, "silent")
	})
	t.Run("a threshold that the abandonment overtakes", func(t *testing.T) {
		openThresholds(t)
		set(t, "IN_LOCKER", "7d")
		waitText(t, page, "limits", "In locker: a delivery without events is abandoned after 7 d, including days off, and so before it is stuck.")
		lookAtAllWidths(t, page, "locker-unreachable", "limits-unreachable")
		set(t, "IN_LOCKER", "6d")
		waitValue(t, page, texts("#limits-unreachable"), "")
		fillIn(t, page, "#limit-status", "OUT")
		waitValue(t, page, valuesOf("#limit-after"), "3 d")
	})
	require.Empty(t, page.Problems())
}
