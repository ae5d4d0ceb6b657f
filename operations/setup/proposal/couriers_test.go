package proposal_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/operations/setup/proposal"
)

// trips returns the events of 12 trips, with further members for each step. See journeys for the placeholders.
func trips(members ...string) string {
	var templates []string
	for _, more := range members {
		templates = append(templates, strings.Replace(parcelEvent, "}", ","+more+"}", 1))
	}
	return journeys(repeat(10, "CREATED ASSIGNED PICKED_UP DELIVERED", "CREATED", "CREATED ASSIGNED"), templates...)
}

// offeredCourier returns the paths that a proposal offers for the courier.
func offeredCourier(p *proposal.Proposal) string {
	offer := regexp.MustCompile(`(?m)^#   courier: (?:\{path: (.*), null_clears: true\}|(.*))$`).FindStringSubmatch(p.YAML)
	if offer == nil {
		return ""
	}
	return offer[1] + offer[2]
}

func TestARiderBesideADriverIsThePassenger(t *testing.T) {
	for _, c := range []struct{ requested, accepted, driver, passenger string }{
		{`"riderId":"p#D","driverId":null`, `"riderId":"p#D","driverId":"d#O"`, "driverId", "riderId"},
		{`"riderName":"P #D"`, `"riderName":"P #D","driver_id":#O`, "driver_id", "riderName"},
		{`"rider":{"name":"P #D","phone":"1"}`, `"driver":{"id":#O}`, "driver.id", "rider.name"},
		{`"trip":{"rider_id":"p#O"}`, `"trip":{"rider_id":"p#O"},"driver":{"first_name":"D #O"}`, "driver.first_name", "trip.rider_id"},
		{`"rider":{"name":"P #D"}`, `"driver":{"profile":{"name":"D #O"}}`, "driver.profile.name", "rider.name"},
		{`"rider_name":"P #D"`, `"rider_name":"P #D","driver_username":"d#O"`, "driver_username", "rider_name"},
		{`"rider":"P #O"`, `"rider":"P #O","driver":"D #O"`, "driver", "rider"},
		{`"rider_name":"P #D"`, `"rider_name":"P #D","vehicle":{"driver":"D #O"}`, "vehicle.driver", "rider_name"},
		{`"rider":{"id":#O}`, `"rider":{"id":#O},"assignment":{"driver":7#O}`, "assignment.driver", "rider.id"},
		{`"rider_id":"p#O"`, `"rider_id":"p#O","assigned_driver":"D #O"`, "assigned_driver", "rider_id"},
		{`"rider_id":"p#O"`, `"rider_id":"p#O","driver_id":#O,"tip":{"driver":200}`, "driver_id", "rider_id"},
	} {
		p := usable(t, trips(c.requested, c.accepted))

		require.Equal(t, c.driver, offeredCourier(p), p.YAML)
		require.Contains(t, p.YAML, "\n# "+c.passenger+" is not offered as the courier")
		require.Contains(t, p.YAML, "live: CREATED 1, ASSIGNED 1; closed: DELIVERED 10\n")
		require.NoError(t, p.EnableAttributes())
		require.Regexp(t, `attributes: \{courier: (\{path: )?`+c.driver+`[,}]`, p.YAML)
	}
}

func TestThePhoneOfAPassengerIsNotThatOfTheCourier(t *testing.T) {
	p := usable(t, trips(`"rider":{"id":#O,"phone":"1"},"driver":{"id":1#O,"phone":"2"},"rider_cancel_reason":"x"`))

	require.Contains(t, p.YAML, "#   reason: rider_cancel_reason\n#   courier_phone: driver.phone\n")
}

func TestARiderWithoutADriverIsTheCourier(t *testing.T) {
	for _, members := range []string{
		`"weight":1`, `"tip":{"driver":200}`, `"tip":{"driver":"2.50"}`, `"tip_driver":200`, `"driver_tip":200`,
		`"note_for_driver":"ring"`, `"driver_license_no":"L#O"`, `"driver":null`, `"notes":{"driver":"ring"}`,
	} {
		p := usable(t, trips(`"rider":{"id":#O,"driver_license":"L#O"},`+members))

		require.Equal(t, "rider.id", offeredCourier(p), members)
	}
	byBicycleOrVan := trips(`"rider_id":"r#O"`) + strings.ReplaceAll(trips(`"driver_id":"d#O"`), `"parcel_id":`, `"parcel_id":90`)
	require.Equal(t, "[rider_id, driver_id]", offeredCourier(usable(t, byBicycleOrVan)))
}

func TestANullClearsTheCourierOnlyIfTheEventsRepeatIt(t *testing.T) {
	const none, rider = `"rider":null`, `"rider":{"name":"R #O"}`
	for name, c := range map[string]struct {
		file   string
		clears bool
	}{
		"in each event":           {trips(none, rider), true},
		"only when assigned":      {trips(none, rider, none), false},
		"also when delivered":     {trips(none, rider, none, rider), false},
		"only in duplicates":      {strings.Repeat(trips(none, rider, none), 3), false},
		"except when delivered":   {trips(none, rider, rider, none), true},
		"omitted, unless changed": {trips(`"a":1`, rider, `"a":1`), false},
	} {
		p := usable(t, c.file)

		require.NoError(t, p.EnableAttributes())

		require.Equal(t, []string{"courier"}, p.Profile.Attributes(), name)
		require.Equal(t, c.clears, p.Profile.NullClears("courier"), name)
	}
}

func TestProposingAgainKeepsTheChoiceOfClearing(t *testing.T) {
	const none, rider = `"rider":null`, `"rider":{"name":"R #O"}`
	for file, clears := range map[string]bool{trips(none, rider): false, trips(none, rider, none): true} {
		entry := map[bool]string{false: "rider.name", true: "{path: rider.name, null_clears: true}"}[clears]

		again := proposeAgain(t, file, usable(t, file).YAML+"attributes:\n  courier: "+entry+"\n")

		require.Equal(t, clears, parsed(t, again).NullClears("courier"), again)
	}
}

func TestAnIgnoredKindThatCarriesANewCourierIsNamed(t *testing.T) {
	const step = `{"parcel_id":#D,"type":"moved","status":"#S","at":"#T","driver_id":"#P"}`
	const lost = ` are ignored, but carry a new courier in `
	for ignored, want := range map[string]string{
		`"type":"reassigned","driver_id":"b"`:                          "Records whose type is reassigned" + lost + "driver_id, .* Can the producer send",
		`"type":"reassigned","new_driver_id":"b"`:                      "Records whose type is reassigned" + lost + "new_driver_id, ",
		`"type":"courier_changed","status":"ASSIGNED","driver_id":"b"`: "Records whose type is courier_changed" + lost + ".* Should the attribute follow",
		`"type":"moved","driver_id":"b"`:                               "Records whose status is null" + lost,
	} {
		file := journeys(repeat(10, "CREATED/a ASSIGNED/a - PICKED_UP/b DELIVERED/b", "CREATED/a ASSIGNED/a -"),
			step, step, `{"parcel_id":#D,"at":"#T",`+ignored+`}`, step)

		p := usable(t, file)

		require.Contains(t, p.YAML, "11 ignored and 0 rejected records, and counts as\n#   live: ASSIGNED 1; closed: DELIVERED 10\n")
		require.Regexp(t, "^"+want, p.Questions[len(p.Questions)-1])
		require.Equal(t, questionsOf(p.YAML), questionsOf(proposeAgain(t, file, p.YAML)))
	}

	const ping = `{"parcel_id":#D,"type":"location","at":"#T","driver_id":"#P"}`
	require.Empty(t, usable(t, journeys(repeat(10, "-/a ASSIGNED/a -/a DELIVERED/a"), ping, step, ping, step)).Questions)
}

func TestTheAdviceToIgnoreAKindSaysThatItCarriesTheCourier(t *testing.T) {
	const step = `{"parcel_id":#D,"kind":"scan","status":"#S","at":"#T","courier":{"name":"#P"}}`
	const loss = "Records whose kind is courier_changed carry a new courier in courier.name, which the attribute courier misses " +
		"if they are ignored. Are they pings?"
	for next, changes := range map[string]bool{"a": false, "b": true} {
		steps := fmt.Sprintf("CREATED/a ASSIGNED/a ASSIGNED/%s PICKED_UP/%[1]s DELIVERED/%[1]s", next)
		// A late record keeps the kind from being ignored at once.
		file := journeys(repeat(20, steps, "CREATED/a ASSIGNED/a CREATED/a"), step, step, strings.Replace(step, "scan", "courier_changed", 1), step)

		p := proposeForFile(t, file)

		require.Contains(t, p, "Are they pings?")
		require.Equal(t, changes, strings.Contains(p, loss), p)
	}
}
