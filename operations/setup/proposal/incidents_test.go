package proposal_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/samples"
	"deliverystat/operations/setup/proposal"
)

// evenFeed has 300 deliveries of three events. Ten deliveries begin during each step.
type evenFeed struct {
	step    time.Duration
	members func(delivery int) string // of each event, with the ID
	lost    [2]int                    // the range of deliveries whose closings are lost
	silence time.Duration             // since the last event, which is on a Tuesday
}

func (f evenFeed) propose(t *testing.T) *proposal.Proposal {
	end := time.Date(2026, 12, 8, 18, 0, 0, 0, time.UTC)
	var file recordList
	for n := range 300 {
		members := fmt.Sprintf(`"delivery_id":"D%d"`, n)
		if f.members != nil {
			members = f.members(n)
		}
		statuses := []string{"CREATED", "PICKED_UP", "DELIVERED"}
		if n >= f.lost[0] && n < f.lost[1] {
			statuses = statuses[:2]
		}
		for i, status := range statuses {
			at := end.Add(time.Duration(n+10*i-300) * f.step / 10)
			if !at.After(end) {
				value := fmt.Appendf(nil, `{%s,"status":%q,"occurred_at":%q}`, members, status, at.Format(time.RFC3339))
				file.Add(&samples.Record{Value: value})
			}
		}
	}
	source := file.source("feed")
	source.Now = end.Add(f.silence)
	got, err := proposal.Propose(source, nil)
	require.NoError(t, err)
	return got
}

func TestAnIncidentInTheSampleRaisesNoThreshold(t *testing.T) {
	for name, c := range map[string]struct {
		feed evenFeed
		want string
	}{
		"meals with lost closings":     {evenFeed{step: 10 * time.Minute, lost: [2]int{50, 90}}, "PICKED_UP=15m"},
		"meals in a jam":               {evenFeed{step: 10 * time.Minute, lost: [2]int{200, 300}}, "PICKED_UP=15m"},
		"parcels with lost closings":   {evenFeed{step: 10 * time.Hour, lost: [2]int{50, 90}}, "PICKED_UP=18h"},
		"parcels silent since Tuesday": {evenFeed{step: 10 * time.Hour, silence: 70 * time.Hour}, "PICKED_UP=18h"},
	} {
		require.Contains(t, c.feed.propose(t).StuckAfter, c.want, name)
	}
}

func TestFieldsThatOnlyResembleConstantsOrPricesAreKept(t *testing.T) {
	propose := func(members func(int) string) *proposal.Proposal {
		return evenFeed{step: 10 * time.Minute, members: members}.propose(t)
	}

	native := propose(func(n int) string { return fmt.Sprintf(`"delivery_id":"D%d","region":"seoul","zone":"z%d"`, n, n%3) })
	require.True(t, native.Native, native.YAML)
	require.Empty(t, native.Dimensions)

	optional := propose(func(n int) string {
		return fmt.Sprintf(`"parcel_id":"D%d"`, n) + []string{`,"service":"express"`, "", "", ""}[n%4]
	})
	require.Contains(t, optional.Assumed, "service: service")

	whole := propose(func(n int) string { return fmt.Sprintf(`"order_id":1.%07dE7`, n) })
	require.Contains(t, whole.Assumed, "delivery_id: order_id")
}
