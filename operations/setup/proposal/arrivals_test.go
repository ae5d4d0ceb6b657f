package proposal_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnUnclearReturnIsAskedAbout(t *testing.T) {
	paths := repeat(3, "created shipped return_in_transit returned", funnel("created", "shipped", "delivered")...)
	file := journeys(paths, parcelEvent)
	first := usable(t, file)
	require.Len(t, first.Questions, 1)
	offer := regexp.MustCompile(`^Is a delivery in RETURN_IN_TRANSIT on its way back .* add (returns: .*\]) at the top level`).FindStringSubmatch(first.Questions[0])
	require.NotNil(t, offer, first.Questions)
	require.Equal(t, "returns: [RETURNED, RETURN_IN_TRANSIT]", offer[1])

	for _, answer := range []string{offer[1], "returns: []"} {
		again := proposeAgain(t, file, first.YAML+answer+"\n")
		require.Contains(t, again, "\n"+answer+"\n")
		require.Empty(t, questionsOf(again))
	}

	require.Empty(t, usable(t, strings.ReplaceAll(file, "return_in_transit", "return_to_sender")).Questions)
}

func TestAPickupPointIsOfferedAsSuccessfulAndStaysLive(t *testing.T) {
	var file strings.Builder
	event := func(id, status, at string) {
		file.WriteString(`{"parcel_id":"` + id + `","status":"` + status + `","at":"2026-03-24T` + at + `:00Z","promised_by":"2026-03-24T12:00:00Z"}` + "\n")
	}
	for _, n := range "0123456789" {
		door, locker := "D"+string(n), "L"+string(n)
		event(door, "created", "08:0"+string(n))
		event(door, "shipped", "09:0"+string(n))
		event(door, "delivered", "10:0"+string(n))
		event(locker, "created", "08:0"+string(n))
		event(locker, "shipped", "09:0"+string(n))
		event(locker, "in_locker", "11:0"+string(n))
		if n > '0' {
			event(locker, "delivered", "18:0"+string(n))
		}
	}
	first := usable(t, file.String()).YAML
	require.Contains(t, first, "9 of 9 deliveries reached IN_LOCKER in time, and closed late. Is the promise kept by then, as at a pickup point? "+
		"If so, add successful: true to each status in which the parcel waits for its customer: IN_LOCKER. But list the status of an expired collection in returns instead.")

	for _, answered := range []string{
		edited(t, first, `\{name: IN_LOCKER\}`, "{name: IN_LOCKER, successful: true}"),
		first + "successful: [IN_LOCKER]\n",
	} {
		again := proposeAgain(t, file.String(), answered)
		require.Contains(t, again, "{name: IN_LOCKER, successful: true}")
		require.Contains(t, again, "live: IN_LOCKER 1; closed: DELIVERED 19; of all arrivals, on time: 20, late: 0\n")
		require.Contains(t, again, "20 of 20 (100%) with promised_by")
		require.Empty(t, questionsOf(again))
	}
}
