package proposal_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/operations/setup/proposal"
)

const parcelEvent = `{"parcel_id":#D,"status":"#S","at":"#T"}`

// fixture returns a file of generated events.
func fixture(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("testdata/" + name + ".jsonl")
	require.NoError(t, err)
	return string(text)
}

// usable returns a proposal that the demo would show.
func usable(t *testing.T, file string) *proposal.Proposal {
	t.Helper()
	p := proposalOf(t, sampleOf(t, file, ""))
	require.False(t, p.InDoubt, p.YAML)
	return p
}

// edited replaces the first match of each pattern by the text that follows the pattern.
func edited(t *testing.T, profile string, pairs ...string) string {
	t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		at := regexp.MustCompile("(?m)" + pair[0]).FindStringIndex(profile)
		require.NotNil(t, at, "%s\n%s", pair[0], profile)
		profile = profile[:at[0]] + pair[1] + profile[at[1]:]
	}
	return profile
}

// withOfferedFilter replaces the key except by the one that a question offers.
func withOfferedFilter(t *testing.T, profile string) string {
	t.Helper()
	offer := regexp.MustCompile(`# \? .* with (except: .*)`).FindStringSubmatch(profile)
	require.NotNil(t, offer, profile)
	profile = regexp.MustCompile(`(?m)^  except:\n(    .*\n)+`).ReplaceAllString(profile, "")
	return edited(t, profile, "^event:", "event:\n  "+offer[1])
}

func TestAStepThatRecursIsCounted(t *testing.T) {
	p := usable(t, fixture(t, "recurring-step"))

	require.Contains(t, p.YAML, "529 events, 0 ignored")
	require.Contains(t, p.YAML, "live: CREATED 3, DEPARTED 14, AT_HUB 7, OUT_FOR_DELIVERY 5;")
	require.Len(t, p.Questions, 1)
	require.Equal(t, `"at_hub" occurs 149 times in 80 deliveries. Is it a step of a delivery? `+
		"If not, ignore it under event with except: {status: [at_hub]}", p.Questions[0])
}

func TestAPingWithAnUnknownNameIsCountedUntilItsQuestionIsAnswered(t *testing.T) {
	for name, c := range map[string]struct{ closed, counted string }{
		"between the steps":      {"CREATED tick PICKED_UP tick gps gps DELIVERED", "closed: DELIVERED 5"},
		"also after the closing": {"CREATED tick PICKED_UP tick DELIVERED tick", "In 5 deliveries, a live event closely follows the outcome"},
	} {
		t.Run(name, func(t *testing.T) {
			file := journeys(repeat(5, c.closed, "CREATED tick", "CREATED PICKED_UP"), parcelEvent)

			first := usable(t, file).YAML
			require.Regexp(t, `live: .*TICK \d`, first)
			require.Contains(t, first, c.counted)

			second := proposeAgain(t, file, withOfferedFilter(t, first))
			require.Contains(t, second, "live: CREATED 1, PICKED_UP 1; closed: DELIVERED 5\n")
			require.Empty(t, questionsOf(second))
		})
	}
}

func TestAStatusThatOnlyFollowsClosingsIsAskedAbout(t *testing.T) {
	file := journeys(repeat(5, "CREATED DELIVERED", repeat(3, "CREATED DELIVERED photo", "CREATED")...), parcelEvent)

	first := usable(t, file).YAML

	require.Contains(t, first, "It follows 3 closings")
	require.Contains(t, proposeAgain(t, file, withOfferedFilter(t, first)), "live: CREATED 1; closed: DELIVERED 8\n")
}

func TestOnlyItsNameHidesAKindThatRepeatsTheStatus(t *testing.T) {
	fileWith := func(kind string) string {
		return journeys(repeat(5, "CREATED/moved CREATED/"+kind+" PICKED_UP/moved PICKED_UP/"+kind+" DELIVERED/moved", "CREATED/moved"),
			`{"parcel_id":#D,"status":"#S","type":"#P","at":"#T"}`)
	}
	for _, kind := range []string{"gps", "note.updated"} {
		p := usable(t, fileWith(kind))
		require.Contains(t, p.YAML, "16 events, 10 ignored")
		require.Empty(t, p.Questions)
	}
	require.Regexp(t, `\? Is the kind "at_pickup_location" a step.* set status: type`, usable(t, fileWith("at_pickup_location")).YAML)

	first := usable(t, fileWith("tick")).YAML
	require.Contains(t, first, "26 events, 0 ignored")
	require.Contains(t, proposeAgain(t, fileWith("tick"), withOfferedFilter(t, first)), "16 events, 10 ignored")
}

func TestAKindThatTheSampleLacksIsCounted(t *testing.T) {
	const event = `{"parcel_id":#D,"status":"#S","type":"#P","at":"#T"}`
	usual := repeat(5, "CREATED/moved CREATED/gps PICKED_UP/moved PICKED_UP/gps DELIVERED/moved")
	first := usable(t, journeys(usual, event)).YAML

	later := proposeAgain(t, journeys(append(usual, "CREATED/moved CANCELLED/voided"), event), first)

	require.Contains(t, later, "live: none; closed: DELIVERED 5, CANCELLED 1\n")
}

func TestAKindWithoutAnIDIsAskedAboutIfItMayBeAStep(t *testing.T) {
	const event = `{"parcel_id":#D,"status":"#S","type":"#P","at":"#T"}`
	fileWith := func(members string) string {
		return journeys(repeat(9, "CREATED/made PICKED_UP/moved DELIVERED/moved"), event) +
			journeys(repeat(5, "-"), `{"at":"#T",`+members+"}")
	}
	for _, members := range []string{`"type":"cancelled"`, `"type":"stopped","status":"CANCELLED"`} {
		p := usable(t, fileWith(members))
		require.Len(t, p.Questions, 1, p.YAML)
		require.Contains(t, p.Questions[0], "Its records have no parcel_id.")
	}
	require.Empty(t, usable(t, fileWith(`"type":"heartbeat","status":"up"`)).Questions)
	require.Empty(t, usable(t, fileWith(`"type":"coupon"`)).Questions)
}

func TestTheKindIsOfferedInPlaceOfACoarseStatus(t *testing.T) {
	file := fixture(t, "coarse-status")

	first := usable(t, file).YAML
	require.Contains(t, first, "324 events, 0 ignored")
	require.Contains(t, first, "live: UNATTEMPTED 26;")
	require.Contains(t, first, "If so, set status: type.")

	second := proposeAgain(t, file, edited(t, first, "^  status: .*", "  status: type"))
	require.Contains(t, second, "live: ALLOCATED 10, OUT_FOR_DELIVERY 16; closed: ATTEMPTED 94\n")
	require.Contains(t, second, "Then set status: {join: [type, stop.state]}")

	third := proposeAgain(t, file, edited(t, second, "^  status: .*", "  status: {join: [type, stop.state]}"))
	require.Contains(t, third, "live: ALLOCATED 10, OUT_FOR_DELIVERY 16; closed: ATTEMPTED 83, FAILED 11\n")
}

func TestEachDoubtfulSuccessIsAskedAbout(t *testing.T) {
	ends := func(usual, rare string) string {
		return journeys(repeat(9, "created "+usual, repeat(4, "created "+rare)...), parcelEvent)
	}
	for want, file := range map[string]string{
		"delivered_back signed":        ends("delivered_back", "signed"),
		"delivered_to_seller":          ends("cancelled", "delivered_to_seller"),
		"delivered_neighbor delivered": ends("delivered_neighbor", "delivered"),
		"delivered_sender":             ends("dropped_off", "delivered_sender"),
		"delivered delivered_sender":   ends("delivered_sender", "delivered"),
		"annulé livré":                 ends("livré", "annulé"),
		"":                             ends("dropped_off", "lost"),
	} {
		var asked []string
		for _, match := range regexp.MustCompile(`\? (?:Is|Does) (\S+) .* set successful: false`).FindAllStringSubmatch(usable(t, file).YAML, -1) {
			asked = append(asked, match[1])
		}
		require.ElementsMatch(t, strings.Fields(want), asked)
	}
}

func TestTheNameOfAReturnIsNoSuccess(t *testing.T) {
	p := usable(t, fixture(t, "return-delivered"))

	require.Contains(t, p.YAML, "{name: RTO_DELIVERED, terminal: true}")
	status, _ := p.Profile.Lifecycle().Lookup("RTO_DELIVERED")
	require.True(t, p.Profile.Lifecycle().Return(status))
	korean := usable(t, journeys(repeat(9, "접수 분류 배송완료", repeat(4, "접수 분류 반송완료")...), parcelEvent))
	require.Contains(t, korean.YAML, "{name: RETURNED, terminal: true, labels")
	back := usable(t, journeys(repeat(9, "created on_van handed_over", repeat(4, "created on_van heading_back back_at_sender")...), parcelEvent))
	require.Contains(t, back.YAML, "{name: BACK_AT_SENDER, terminal: true}")
}

func TestStatusesKeepTheirTextInAnyLanguage(t *testing.T) {
	for steps, names := range map[string]string{
		"créé assigné livré":          "CREE ASSIGNE LIVRE",
		"nuevo en_tra\u0301nsito fin": "NUEVO EN_TRANSITO FIN",
		"pesé PESE remis":             "PESE_2 PESE REMIS",
		"受付 輸送中 配達完了":                 "STATUS STATUS_2 STATUS_3",
		"ใหม่ ใหม้ ส่งแล้ว":           "STATUS STATUS_2 STATUS_3",
		"접수 조리중 배달완료":                 "CREATED STATUS DELIVERED",
	} {
		l := usable(t, journeys(repeat(5, steps), parcelEvent)).Profile.Lifecycle()
		for i, sent := range strings.Fields(steps) {
			info := l.Info(l.Resolve(sent))
			require.Equal(t, strings.Fields(names)[i], info.Name)
			if !strings.EqualFold(sent, info.Name) {
				require.Equal(t, sent, info.Labels["en"])
			}
		}
	}
}

func TestAnUpdateThatIsAStepIsCounted(t *testing.T) {
	once := journeys(repeat(5, "CREATED address_changed PICKED_UP DELIVERED", "CREATED address_changed"), parcelEvent)
	require.Contains(t, usable(t, once).YAML, "live: ADDRESS_CHANGED 1; closed: DELIVERED 5\n")

	// Of many updates that repeat the status, one cancels its parcel.
	paths := repeat(12, "CREATED/moved CREATED/updated PICKED_UP/moved PICKED_UP/updated DELIVERED/moved", "CREATED/moved CANCELLED/updated")
	rarely := journeys(paths, `{"parcel_id":#D,"status":"#S","type":"#P","at":"#T"}`)
	require.Contains(t, usable(t, rarely).YAML, "live: none; closed: DELIVERED 12, CANCELLED 1\n")
}

func TestTwoParcelsOfAnOrderMayTravelAtTheSameTime(t *testing.T) {
	file := journeys(repeat(120, "CREATED/a CREATED/b PICKED_UP/a PICKED_UP/b"), `{"order_id":#D,"barcode":"X#D#P","status":"#S","at":"#T"}`)

	require.Contains(t, usable(t, file).YAML, "live: PICKED_UP 240;")
}
