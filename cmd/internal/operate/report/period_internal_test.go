package report

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/config"
	"deliverystat/internal/timeparse"
)

func ninthOfJanuary() time.Time { return time.Date(2027, time.January, 9, 3, 0, 0, 0, time.UTC) }

func TestThePeriodOfTheFlags(t *testing.T) {
	for flags, want := range map[PeriodFlags]string{
		{}:                 "In December 2026 (Asia/Seoul)",
		{Month: "2027-01"}: "In January 2027 (Asia/Seoul)",
		{Since: "2026-12-01", Until: "2026-12-31"}: "In December 2026 (Asia/Seoul)",
		{Since: "2026-12-24", Until: "2026-12-26"}: "From 2026-12-24 through 2026-12-26 (Asia/Seoul)",
		{Since: "2026-12-24", Until: "2026-12-24"}: "On 2026-12-24 (Asia/Seoul)",
		{Since: "7d"}: "From 2027-01-02 12:00 to 2027-01-09 12:00 (Asia/Seoul)",
		{Since: "2027-01-08T01:00:00Z", Until: "2h"}: "From 2027-01-08 10:00 to 2027-01-09 10:00 (Asia/Seoul)",
	} {
		var problems config.Problems

		got := flags.period(ninthOfJanuary(), timeparse.Zone("Asia/Seoul"), &problems)

		require.NoError(t, problems.Err())
		require.Equal(t, want, got.String())
	}
}

func FuzzPeriod(f *testing.F) {
	f.Add("2026-12", "", "")
	f.Add("", "0000-01-01", "9999-12-31")
	f.Add("", "7d", "2027-01-08T01:00:00Z")
	f.Fuzz(func(t *testing.T, month, since, until string) {
		var problems config.Problems
		flags := PeriodFlags{month, since, until}

		got := flags.period(ninthOfJanuary(), timeparse.Zone("America/Santiago"), &problems)

		if problems.Err() == nil {
			require.True(t, got.From.Before(got.To), got)
		}
	})
}
