//go:build e2e

package service_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/service/parceltest"
)

// The deleted segments stay on the broker's disk for minutes, and until then its search by time finds nothing.
func TestRereadReadsTheRecordsBehindDeletedSegments(t *testing.T) {
	t.Parallel()
	s := newParcelShop(t)
	s.RollSegments(time.Hour)
	s.Start()
	s.PassFirstDay(40 * aDay) // reread searches by time only once the table has forgotten deliveries
	s.PassFirstDay(8 * time.Hour)
	cut := s.Ends()
	retained := slices.Concat(s.AdvanceTo(4*time.Hour), s.AdvanceTo(0)).All()
	s.DeleteBefore(cut)

	input := s.Reread().Topics[0]

	require.Equal(t, len(retained), input.Records)
	require.Zero(t, input.Older)
}

func TestRereadKeepsRightSummariesAfterRetention(t *testing.T) {
	t.Parallel()
	s := newParcelShop(t)
	s.Start()

	s.PlayCut().RequireHarmlessReread()
}

// startWithDeletedRecords starts a shop whose input has lost the records from before some time ago.
func startWithDeletedRecords(s *parceltest.Shop, ago time.Duration, flags ...string) {
	s.T.Helper()
	s.RollSegments(365 * aDay) // so that the test does not depend on the broker's search in deleted segments
	s.Start(flags...)
	s.PassFirstDay(ago)
	cut := s.Ends()
	s.AdvanceTo(ago - time.Hour) // the harness cannot read a partition that has lost all its records
	s.DeleteBefore(cut)
}

func TestRereadCorrectsNoIDThatWasReusedInOrder(t *testing.T) {
	t.Parallel()
	s := newParcelShop(t)
	startWithDeletedRecords(s, 10*aDay)
	first := parceltest.Spread("D", 10, 6*aDay, 6*aDay-time.Hour)
	second := first.Reused(3 * aDay)
	s.Send(first.All(), second.All())
	s.RequireComplete(first, second)
	summaries := s.Summaries()

	require.Zero(t, s.Reread("--dry-run").Corrected)
	require.Zero(t, s.Reread().Corrected)

	require.Equal(t, summaries, s.Summaries())
}

// A depot scans each parcel an hour after its protected closing, but the scan arrives first.
func TestRereadRestoresTheCourierThatAStrayScanHasReplaced(t *testing.T) {
	t.Parallel()
	s := newParcelShop(t)
	profile := protectDelivered(s)
	startWithDeletedRecords(s, 10*aDay, profile)
	parcels := parceltest.Spread("D", 10, 6*aDay, 6*aDay-time.Hour)
	var scans parceltest.Events
	for _, p := range parcels {
		scans = append(scans, parceltest.Event{ID: p.ID, Status: "PICKED_UP", At: p.Line.ClosedAt.Add(time.Hour), Courier: "depot"})
	}
	s.Send(parcels.Without("DELIVERED"), scans)
	s.Send(parcels.Only("DELIVERED"))
	s.AdvanceTo(4 * aDay)
	s.AwaitEviction(parcels)

	s.Reread(profile)

	s.RequireComplete(parcels)
}
