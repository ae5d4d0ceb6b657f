package proposal_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Users keep their proposals, and the next proposal reads these comments. So the texts here never change.
func TestCommentsThatAreReadBackKeepTheirReleasedWording(t *testing.T) {
	const step, other = `{"parcel_id":#D,"status":"#S","type":"moved","at":"#T"}`, `{"parcel_id":#D,"type":"#P","at":"#T"}`
	withKind := func(kind string) string {
		return proposeForFile(t, journeys(repeat(5, "CREATED PICKED_UP -/"+kind, "CREATED"), step, step, other))
	}
	withoutID := journeys(repeat(5, "CREATED PICKED_UP DELIVERED", "CREATED"), `{"x":#D,"status":"#S","at":"#T"}`, parcelEvent)
	locker := proposeForFile(t, lockerParcels())
	for profile, texts := range map[string][]string{
		locker: {
			"# Proposed for a file", "\nname: proposed\n", "- {name: CREATED} # 14 reached, 13 moved on, 1 still here\n",
			"# ? Does in_locker end a delivery? 0 of 4 moved on from it. If not, remove terminal and successful from it. " +
				"If it is an end that the customer did not want, set successful: false.\n",
		},
		proposeForFile(t, journeys(repeat(9, "created signed", "created assigned picked_up in_transit delivered"), parcelEvent)): {
			"# ? Is delivered an outcome that the customer wanted? If not, set successful: false.\n",
		},
		proposeAgain(t, lockerParcels(), edited(t, locker, `\{name: IN_LOCKER.*\}`, "{name: IN_LOCKER}")): {
			"{name: IN_LOCKER} # as given; the sample suggests otherwise: 4 reached,",
		},
		proposeForFile(t, journeys(repeat(5, "created delivered", "created waiting"), parcelEvent)): {
			"from it. If so, add terminal: true, and successful: true for a wanted outcome.\n",
		},
		proposeForFile(t, twoStatuses()): {"\n# The delivery ID or the status is in doubt"},
		proposeForFile(t, fixture(t, "item-id")): {
			"# ? One order_id can have several values of item_id, each with its own steps. Is each a delivery? " +
				"If not, set delivery_id: order_id. Then run profile propose again, with --profile and this file.\n",
		},
		withKind("cancelled"): {`# ? Do the records of the kind "cancelled" change a status?`},
		withKind("gps"):       {`# The kinds ["gps"] do not change the status of a delivery in the sample.` + "\n"},
		proposeAgain(t, withoutID, "event: {delivery_id: parcel_id}"): {
			"# ? Is it right to ignore the records without a delivery ID? If not, remove this filter, and list their path in delivery_id.\n",
		},
	} {
		for _, text := range texts {
			require.Contains(t, profile, text)
		}
	}
}

func TestAProposalOfRelease090KeepsItsAnswersAndOpenQuestions(t *testing.T) {
	released, err := os.ReadFile("testdata/locker-0.9.0.yaml") // what that release proposes for lockerParcels
	require.NoError(t, err)
	answered := edited(t, string(released), `\{name: IN_LOCKER.*\}`, "{name: IN_LOCKER}", "^  delivery_id: .*", "  delivery_id: ref")
	withoutReturns := regexp.MustCompile(`.*rto_delivered.*\n`).ReplaceAllString(lockerParcels(), "")

	for _, file := range []string{lockerParcels(), withoutReturns} {
		again := proposeAgain(t, file, answered)

		require.Equal(t, parsed(t, answered).Describe(), parsed(t, again).Describe())
		questions := strings.Join(questionsOf(again), "\n")
		require.Len(t, questionsOf(again), 3, questions)
		require.Contains(t, questions, "Is it right to ignore these records")
		require.Contains(t, questions, "Is due the time")
		require.Regexp(t, `Does rto_delivered end a delivery\? 0 of 3 .* set successful: false`, questions)
	}
}
