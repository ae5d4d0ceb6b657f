package proposal_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"deliverystat/codecs/input"
	"deliverystat/operations/setup/proposal"
)

// lockerParcels has a coarse and a fine status, two IDs, two times, a promise, a status that is noise, and
// a live status that looks like an end.
func lockerParcels(more ...string) string {
	paths := repeat(6, "created/new in_review/busy shipped/away delivered/delivered", more...)
	paths = repeat(4, "created/new shipped/away in_locker/away", paths...)
	paths = repeat(3, "created/new shipped/away rto_delivered/back", paths...)
	return journeys(append(paths, "created/new"+strings.Repeat(" in_review/busy", 5)),
		`{"parcel_id":#D,"ref":"R#D","status":"#S","note":"#P","at":"#T","ms":#X,"due":"2026-03-24T09:30:10Z","depot":"d#O","lane":"l#O"}`)
}

func answeredLockerProfile(t *testing.T) string {
	t.Helper()
	return edited(t, usable(t, lockerParcels()).YAML,
		"^name: .*", "name: acme\nfinal: [DELIVERED, RTO_DELIVERED]\ndelivery_url: https://ops.example.com/{delivery_id}\naliases: {fort: SHIPPED}",
		`^  except:\n(    .*\n)+`, "  except: {test: [true]}\n  deleted: LOST\n  dates: month-first\n",
		`^  promised_by: .*\n`, "",
		`\{en: Depot.*\}`, "{en: Yard}",
		`\{name: CREATED\}`, "{name: CREATED, labels: {de: Neu}}\n  - {name: IN_REVIEW}\n  - {name: LOST, terminal: true, final: true}",
		`\{name: IN_LOCKER.*\}`, "{name: IN_LOCKER}",
		`\{name: RTO_DELIVERED.*\}`, "{name: RTO_DELIVERED, terminal: true, successful: false}",
	)
}

func parsed(t *testing.T, profile string) *input.Profile {
	t.Helper()
	p, err := input.ParseProfile([]byte(profile))
	require.NoError(t, err, profile)
	return p
}

func TestProposingAgainKeepsTheAnswers(t *testing.T) {
	answered := edited(t, answeredLockerProfile(t), "^  delivery_id: .*", "  delivery_id: ref", "^  occurred_at: .*", "  occurred_at: [ms, $record]")
	fromPowerShell, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(answered, "\n", "\r\n"))
	require.NoError(t, err)

	again := proposeAgain(t, lockerParcels(), answered)

	require.Equal(t, parsed(t, answered).Describe(), parsed(t, again).Describe(), again)
	require.Contains(t, again, "live: IN_REVIEW 1, IN_LOCKER 4;")
	require.Contains(t, again, "{name: CREATED, labels: {de: Neu}}")
	require.Contains(t, again, "The sample suggests promised_by: due\n")
	require.Len(t, questionsOf(again), 1, again)
	require.Contains(t, again, "? Does rto_delivered end a delivery?", "it is still open")
	require.Equal(t, again, proposeAgain(t, lockerParcels(), again))
	require.Equal(t, again, proposeAgain(t, lockerParcels(), fromPowerShell))
}

func TestProposingAgainRepeatsOpenQuestions(t *testing.T) {
	for _, file := range []string{lockerParcels(), fixture(t, "recurring-step"), fixture(t, "coarse-status"), fixture(t, "item-id")} {
		first := usable(t, file)
		require.NotEmpty(t, first.Questions)
		confirmed := regexp.MustCompile(`# \? Does your database know .*\n`).ReplaceAllString(first.YAML, "")
		require.Equal(t, confirmed, proposeAgain(t, file, first.YAML))
	}
}

func TestAnOpenQuestionOutlastsItsEvidence(t *testing.T) {
	fileWith := func(ends ...string) (file string) {
		var paths []string
		for _, end := range ends {
			paths = repeat(5, "created shipped "+end, paths...)
		}
		return journeys(paths, parcelEvent)
	}
	const ends, succeeds = "# ? Does signed end a delivery?", "did not want, set successful: false"
	first := usable(t, fileWith("delivered", "delivered", "signed")).YAML
	answered := edited(t, first, `\{name: SIGNED.*\}`, "{name: SIGNED}")

	for _, file := range []string{fileWith("delivered"), fileWith("signed")} {
		again := proposeAgain(t, file, first)
		require.Equal(t, 1, strings.Count(again, ends), again)
		require.Equal(t, 1, strings.Count(again, succeeds), again)
	}
	require.NotContains(t, proposeAgain(t, fileWith("delivered"), answered), "signed")
}

func TestProposingAgainAddsNewStatuses(t *testing.T) {
	again := proposeAgain(t, lockerParcels(repeat(3, "created/new shipped/away douané/away signed/delivered")...), answeredLockerProfile(t))
	require.Regexp(t, `\{name: SHIPPED\}.*\n  - \{name: DOUANE, labels: \{en: douané\}\} # new`, again)
	require.Contains(t, again, "live: IN_REVIEW 1, IN_LOCKER 4; closed: DELIVERED 6, RTO_DELIVERED 3, SIGNED 3\n")
	require.Regexp(t, `\? Does signed end .* set successful: false`, again)

	usual := repeat(4, "created in_transit delivered", "created in_transit")
	builtin := usable(t, journeys(usual, parcelEvent)).YAML
	again = proposeAgain(t, journeys(append(usual, "created in_transit at_customs"), parcelEvent), builtin)
	require.Contains(t, again, "live: DELIVERING 1, AT_CUSTOMS 1; closed: DELIVERED 4\n", "under the former names")
}

func TestAChangedPathDropsOnlyWhatItOutdates(t *testing.T) {
	changed := edited(t, answeredLockerProfile(t), "^  status: .*", "  status: note", "^  store_id: .*", "  store_id: lane",
		`\{en: Yard\}`, "{en: Depot, ko: 영업소}", `test: \[true\]`, "test: [true], status: [ping]",
		`\{name: DELIVERED,`, "{name: DELIVERED, labels: {de: Da},")

	again := proposeAgain(t, lockerParcels(), changed)

	require.Contains(t, again, "live: BUSY 1, AWAY 4; closed: DELIVERED 6, BACK 3\n")
	for _, kept := range []string{"name: acme", "final: [DELIVERED]", "    test: [true]", "  store_id: {en: Lane}"} {
		require.Contains(t, again, "\n"+kept+"\n")
	}
	require.Contains(t, again, "successful: true, labels: {de: Da}}")
	require.Regexp(t, `\? The statuses were derived again, .* \{name: IN_LOCKER\}`, again)
	for _, dropped := range []string{
		"final: [RTO_DELIVERED]", "except: {status: [ping]}", "aliases: {fort: SHIPPED}", "deleted: LOST",
		"label store_id: {en: Depot, ko: 영업소}",
	} {
		require.Contains(t, again, "? The given "+dropped+" was not kept")
	}
}

// Without any successful status, the names would decide.
func TestTheOnlySuccessStaysDenied(t *testing.T) {
	file := journeys(repeat(5, "created delivered_back", "created cancelled"), parcelEvent)

	again := proposeAgain(t, file, edited(t, usable(t, file).YAML, "successful: true}", "successful: false}"))

	l := parsed(t, again).Lifecycle()
	require.False(t, l.Successful(l.Resolve("delivered_back")), again)
}

func TestANumberLosesItsMeaningWithItsField(t *testing.T) {
	file := journeys(repeat(9, "1/1 1/2 2/3", "1/1 1/2"), `{"parcel_id":#D,"state":#S,"status":#P,"at":"#T"}`)
	const given = `event: {delivery_id: parcel_id, status: status}
lifecycle: [{name: OPEN}, {name: SHUT, terminal: true}]
aliases: {1: OPEN, 2: SHUT}
`

	require.Contains(t, proposeAgain(t, file, given), "live: STATUS_2 1; closed: STATUS_3 9\n")
}

func TestAnOrderOfDatesThatTheSampleDisprovesIsNamed(t *testing.T) {
	file := journeys(repeat(5, "CREATED DELIVERED"), `{"parcel_id":#D,"status":"#S","at":"#L"}`) // 24/03/2026

	again := proposeAgain(t, file, "event: {zone: UTC, dates: month-first}")

	require.Contains(t, again, "? The given dates: month-first was not kept, because the sample shows dates: day-first.")
}

func TestAGivenFilterMatchesEverySpellingOfAStatus(t *testing.T) {
	file := journeys(repeat(5, "created at_hub delivered", "created at_hub"), parcelEvent)

	again := proposeAgain(t, file, "name: proposed\nevent: {except: {status: [AT_HUB]}}")

	require.Contains(t, again, "live: CREATED 1; closed: DELIVERED 5\n")
	require.NotContains(t, again, "lifecycle:", "the other statuses are built in")
}

func TestAnAnsweredQuestionOutdatesItsFilter(t *testing.T) {
	const start = `{"parcel_id":#D,"status":"#S","type":"moved","at":"#T"}`
	file := journeys(repeat(5, "CREATED PICKED_UP -/gps -/cancelled", "CREATED"), start, start, `{"parcel_id":#D,"type":"#P","at":"#T"}`)
	again := proposeAgain(t, file, edited(t, usable(t, file).YAML, "^  status: .*", "  status: [status, type]", `^    type: .*`, "    type: [gps]"))
	require.Contains(t, again, "5 ignored and 0 rejected records, and counts as\n#   live: CREATED 1; closed: CANCELLED 5\n")

	file = journeys(repeat(5, "CREATED PICKED_UP DELIVERED", "CREATED"), `{"x":#D,"status":"#S","at":"#T"}`, parcelEvent)
	first := proposeAgain(t, file, "event: {delivery_id: parcel_id}")
	require.Contains(t, first, "6 ignored")
	again = proposeAgain(t, file, edited(t, first, "^  delivery_id: .*", "  delivery_id: [parcel_id, x]"))
	require.Contains(t, again, "live: CREATED 1; closed: DELIVERED 5\n")
}

func TestASilentFilterOfAnOlderProposalIsAskedAbout(t *testing.T) {
	file := journeys(repeat(5, "CREATED PICKED_UP DELIVERED", "CREATED"),
		`{"x":#D,"type":"booked","status":"#S","at":"#T"}`, `{"x":#D,"parcel_id":"P#D","type":"moved","status":"#S","at":"#T"}`)
	const silent = `name: proposed
event:
  delivery_id: x
  only:
    # The kinds ["booked"] do not change the status of a delivery in the sample.
    type: [moved]
`

	again := proposeAgain(t, file, silent)

	require.Contains(t, again, `? The kinds ["booked"] have an ID and a status.`)
}

func TestAProposalInDoubtHasNoAnswersBeyondItsPaths(t *testing.T) {
	first := proposeForFile(t, twoStatuses())

	again := proposeAgain(t, twoStatuses(), edited(t, first, `\{name: HELD.*?\}`, "{name: HELD, terminal: true}"))

	require.Contains(t, again, "- {name: HELD} #")
	require.Contains(t, again, "were derived again")
}

func TestAnswersForNativeEventsAreKept(t *testing.T) {
	file := journeys(repeat(4, "CREATED/no DELIVERED/no DELIVERING/no", "CREATED/yes"), `{"delivery_id":"#D","status":"#S","occurred_at":"#T","test":"#P"}`)
	const given = "name: mine\nextends: korean\nfinal: [DELIVERED]\naliases: {weg: DELIVERING}\nevent: {except: {test: [yes]}}\n"

	again := proposeAgain(t, file, given)

	require.Equal(t, parsed(t, given).Describe(), parsed(t, again).Describe())
	require.Contains(t, again, "live: none; closed: DELIVERED 4\n")

	again = proposeAgain(t, strings.ReplaceAll(file, "CREATED", "BOOKED"), "extends: built-in\nfinal: [DELIVERED]")
	require.Contains(t, again, "live: BOOKED 1; closed: DELIVERED 4\n")

	again = proposeAgain(t, strings.NewReplacer("CREATED", "NEU", "DELIVERING", "FERTIG").Replace(file), "extends: built-in")
	require.Contains(t, again, "live: NEU 1; closed: FERTIG 4\n")
}

func TestAGivenBaseDoesNotHideThatTheTimesNeedAZone(t *testing.T) {
	file := journeys(repeat(4, "CREATED DELIVERED", "CREATED"), `{"delivery_id":"#D","status":"#S","occurred_at":"#T"}`)

	again := proposeAgain(t, strings.ReplaceAll(file, `Z"`, `"`), "extends: built-in")

	require.Contains(t, again, "\n  zone: ")
	require.Contains(t, again, "live: CREATED 1; closed: DELIVERED 4\n")
}

func TestAGivenPathMayNameAnyElementOfAList(t *testing.T) {
	file := journeys(repeat(4, "CREATED DELIVERED", "CREATED"), `{"status":"#S","at":"#T","included":[{"no":#D},{"id":"P#D"},{"id":"shop"}]}`)
	for _, path := range []string{"included.0.no", "included.1.id", "included.-2.id"} {
		text := proposeAgain(t, file, "event: {delivery_id: "+path+"}")
		require.Contains(t, text, "\n  delivery_id: "+path+"\n")
		require.Contains(t, text, "live: CREATED 1; closed: DELIVERED 4\n")
	}
}

func TestAnInvalidAnswerIsAnError(t *testing.T) {
	_, err := proposal.ParseGiven([]byte("lifecycle: [{name: DONE, terminal: sure}]"))
	require.EqualError(t, err, "terminal is not true or false")

	_, err = proposal.ParseGiven([]byte("event:\n\tstatus: state"))
	require.EqualError(t, err, "line 2: invalid YAML: the line is indented with a tab; use spaces")
}

// Any given profile leads to an error, a valid profile, or a question.
func FuzzGiven(f *testing.F) {
	for _, seed := range []string{
		"name: proposed\nevent:\n  status: status\n  except:\n    # ? why\n    status: &a [new, null]\nfinal: *a\n",
		"lifecycle: [{name: A}, {name: B, terminal: true}]\naliases: {new: A, x: C}\nsuccessful: B\nevent: {status: {join: [status, l.0]}}",
		"extends: easypost\nattributes: {a: b}\nevent: {removed: [a], events: l, zone: UTC}",
		"event: &a {only: *a}",
	} {
		f.Add(seed)
	}
	file := journeys([]string{"new done", "new"}, `{"parcel_id":#D,"status":"#S","at":"#T","l":[1]}`)
	f.Fuzz(func(t *testing.T, profile string) {
		given, err := proposal.ParseGiven([]byte(profile))
		if err != nil {
			return
		}
		if p, err := proposal.Propose(sampleOf(t, file, "").source("a file"), given); err == nil && p.Profile == nil {
			require.NotEmpty(t, p.Questions, p.YAML)
		}
	})
}
