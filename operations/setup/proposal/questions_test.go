package proposal_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEquivalentIDsGetOneLastQuestion(t *testing.T) {
	file := journeys(repeat(10, "created shipped signed", "created", "created shipped"),
		`{"shipment_id":"S#D","order_no":"W#D","waybill_no":"B#D","ref":"R#D","uuid":"U#D","copy_id":"S#D","batch_no":#O,`+
			`"link":"https://t.example/a#D","status":"#S","at":"#T"}`)

	first := usable(t, file)

	require.Contains(t, first.YAML, "live: CREATED 1, SHIPPED 1; closed: SIGNED 10\n")
	require.Len(t, first.Questions, 2, first.YAML)
	require.Contains(t, first.Questions[0], "Does signed end a delivery?")
	require.Equal(t, "Does your database know a delivery by waybill_no or order_no or uuid or ref instead of shipment_id? "+
		"If so, set that path as delivery_id.", first.Questions[1])
	for _, id := range []string{"shipment_id", "waybill_no"} {
		again := proposeAgain(t, file, edited(t, first.YAML, "^  delivery_id: .*", "  delivery_id: "+id))
		require.Equal(t, []string{"# ? " + first.Questions[0]}, questionsOf(again), "a given ID is confirmed")
	}
}

func TestTheChoiceOfADimensionIsAskedAfterTheEnds(t *testing.T) {
	file := journeys(repeat(10, "created signed"), `{"parcel_id":#D,"status":"#S","at":"#T","zone":"z#O","area":"a#O"}`)

	p := usable(t, file)

	require.Len(t, p.Questions, 2, p.YAML)
	require.Contains(t, p.Questions[0], "Does signed end a delivery?")
	require.Regexp(t, "^Should region be area, such as .*, instead of zone", p.Questions[1])
	again := questionsOf(proposeAgain(t, file, edited(t, p.YAML, "^  region: .*", "  region: area")))
	require.Len(t, again, 2)
	require.Contains(t, again[1], "The given label region:")
}

func numberedEnds() string {
	return journeys(repeat(8, "10/1 20/2 90/8", repeat(5, "10/1 91/9", "10/1 20/2")...), `{"parcel_id":#D,"status":#S,"at":"#T"}`)
}

func TestAnEndGetsOneQuestion(t *testing.T) {
	first := usable(t, numberedEnds())

	require.Len(t, first.Questions, 2, first.YAML)
	for i, end := range []string{"90", "91"} {
		require.Regexp(t, "^Does "+end+" end a delivery.* remove terminal .* set successful: false", first.Questions[i])
	}
	again := proposeAgain(t, numberedEnds(), edited(t, first.YAML, `STATUS_91, terminal: true, successful: true`, "STATUS_91, terminal: true, successful: false"))
	require.Contains(t, again, "live: STATUS_20 1; closed: STATUS_90 8, STATUS_91 5\n")
	l := parsed(t, again).Lifecycle()
	unwanted, _ := l.Lookup("STATUS_91")
	require.False(t, l.Successful(unwanted))
}

func TestStatusesThatAnotherPathOutdatesGetOneQuestion(t *testing.T) {
	file := journeys(repeat(9, "1/1 2/2 2/3 3/4", "1/1 2/2"), `{"parcel_id":#D,"state":#S,"status":#P,"at":"#T"}`)
	const given = `name: proposed
event: {delivery_id: parcel_id, status: status}
lifecycle: [{name: STATUS_1}, {name: STATUS_2, labels: {en: Out}}, {name: STATUS_3, terminal: true}]
aliases: {1: STATUS_1, 2: STATUS_2, 3: STATUS_3}
`

	again := proposeAgain(t, file, given)

	require.Contains(t, again, "live: STATUS_2 1; closed: STATUS_4 9\n")
	require.Equal(t, []string{"# ? The statuses were derived again, because the status has another path. " +
		"Do you still need the given {name: STATUS_2, labels: {en: Out}}, {name: STATUS_3, terminal: true, successful: true}?"}, questionsOf(again)[:1])
	require.Len(t, questionsOf(again), 2, "the other asks about the end: %s", again)
}

// paidParcels has two outcomes that look like steps, because a payment follows each.
func paidParcels() string {
	paths := repeat(20, "created picked_up delivered paid", repeat(10, "created picked_up partial_delivery paid", "created picked_up")...)
	return journeys(append(paths, "created picked_up picked_up picked_up picked_up picked_up picked_up picked_up"), parcelEvent)
}

func TestProposingAgainAsksAboutAGuessThatTheSampleContradicts(t *testing.T) {
	const question = "# ? Does partial_delivery end a delivery? 0 of 10 moved on from it. If so, add terminal: true"
	first := usable(t, paidParcels())
	require.Len(t, first.Questions, 2, "one for delivered, and one for paid: %s", first.YAML)
	answered := edited(t, withOfferedFilter(t, first.YAML), `\{name: DELIVERED.*?\}`, "{name: DELIVERED, terminal: true, successful: true}")

	second := proposeAgain(t, paidParcels(), answered)

	require.Contains(t, second, "live: PICKED_UP 2, PARTIAL_DELIVERY 10; closed: DELIVERED 20\n", "no given value changes")
	require.Len(t, questionsOf(second), 1, second)
	require.Contains(t, second, question)
	require.Contains(t, proposeAgain(t, paidParcels(), second), question, "it is still open")

	ended := proposeAgain(t, paidParcels(), edited(t, second, `\{name: PARTIAL_DELIVERY\}`, "{name: PARTIAL_DELIVERY, terminal: true}"))
	require.Contains(t, ended, "live: PICKED_UP 2; closed: DELIVERED 20, PARTIAL_DELIVERY 10\n")
	require.Empty(t, questionsOf(proposeAgain(t, paidParcels(), edited(t, second, `^  # \? Does partial.*\n`, ""))), "the user has dismissed it")
}

func TestAConfirmedGuessIsNotAskedAboutInALaterSample(t *testing.T) {
	const given = `name: proposed
event: {delivery_id: parcel_id, status: status}
lifecycle:
  - {name: CREATED}
  - {name: SORTED}
  - {name: FAILED} # as given; the sample suggests otherwise: 2 reached, 1 moved on, 1 still here
  - {name: DELIVERED, terminal: true, successful: true}
`
	file := journeys(repeat(9, "created sorted delivered", repeat(5, "created sorted failed", "created sorted sorted sorted sorted")...), parcelEvent)

	again := proposeAgain(t, file, given)

	require.Contains(t, again, "as given; the sample suggests otherwise: 5 reached, 0 moved on")
	require.Empty(t, questionsOf(again))
}

func TestProposingAgainAsksAboutAnEndThatDeliveriesNowPass(t *testing.T) {
	for _, step := range []string{"picked_up", "sorted"} { // with the built-in statuses, and with a lifecycle
		early := repeat(5, "created "+step+" failed", repeat(5, "created "+step+" delivered", "created "+step+" "+step+" "+step+" "+step)...)
		first := usable(t, journeys(early, parcelEvent))
		require.Empty(t, first.Questions)

		again := proposeAgain(t, journeys(repeat(9, "created "+step+" failed in_transit delivered", "created failed"), parcelEvent), first.YAML)

		require.Contains(t, again, "FAILED 1")
		require.Contains(t, again, "# ? Does failed end a delivery? 9 of 10 moved on from it. If not, remove terminal")
	}
}

func TestAnEditIsNoGuess(t *testing.T) {
	file := journeys(repeat(9, "created sorted delivered", repeat(5, "created sorted failed", "created sorted sorted sorted sorted")...), parcelEvent)
	first := usable(t, file)
	require.Empty(t, first.Questions)

	for _, edit := range [][]string{
		{`\{name: FAILED.*?\}`, "{name: FAILED}"}, {`\{name: FAILED.*`, "{name: FAILED}"}, {`\{name: SORTED\}`, "{name: SORTED, terminal: true}"},
	} {
		again := proposeAgain(t, file, edited(t, first.YAML, edit...))

		require.Equal(t, 1, strings.Count(again, "as given;"), again)
		require.Empty(t, questionsOf(again))
	}
}
