package proposal_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
)

// parcelsWith returns the events of 12 parcels with further members. See journeys for the placeholders.
func parcelsWith(members string) string {
	return journeys(repeat(10, "CREATED PICKED_UP DELIVERED", "CREATED", "CREATED PICKED_UP"),
		strings.Replace(parcelEvent, "}", ","+members+"}", 1))
}

func TestAnItemIsAParcelOnlyIfItTravelsAlone(t *testing.T) {
	const counts = "live: CREATED 11, PICKED_UP 11, DELIVERING 16;"
	file := fixture(t, "item-id")
	p := usable(t, file)
	require.Contains(t, p.YAML, counts)
	require.Contains(t, p.Questions[0], "If not, set delivery_id: order_id")
	require.Contains(t, usable(t, regexp.MustCompile(`"order_id":"\w+",`).ReplaceAllString(file, "")).YAML, counts)

	const line = `{"order_id":#D,"item_id":"L#D","status":"#S","at":"#T"}`
	lines := usable(t, journeys(repeat(12, "CREATED PICKED_UP DELIVERED"), line+"\n"+strings.Replace(line, "L#", "M#", 1)))
	require.Equal(t, 12, lines.Deliveries)
	require.Empty(t, lines.Questions)
}

func TestDimensionsUnderCompoundNamesAreMapped(t *testing.T) {
	p := usable(t, fixture(t, "dimensions"))
	require.Subset(t, p.Assumed, []string{"region: deliveryRegion", "store_id: pickupWarehouse"})
	require.Contains(t, p.YAML, "Not mapped: driverId (")
	require.Contains(t, p.YAML, "live: CREATED 4, PICKED_UP 7; closed: DELIVERED 99\n")

	require.Contains(t, usable(t, parcelsWith(`"sortingDepotNo":#O`)).Assumed, "store_id: sortingDepotNo")
	require.Contains(t, usable(t, parcelsWith(`"homeRegion":"h#O","city":"c#O"`)).Assumed, "region: city")
	require.Contains(t, usable(t, parcelsWith(`"pickupStoreId":9#D`)).YAML, "Not mapped: pickupStoreId (12 values)")
	none := usable(t, parcelsWith(`"timeZone":"z#O","sourceService":"s#O","kmFromStore":#O.5,"currentHub":"h#E"`))
	require.Contains(t, none.YAML, "#   dimensions: []\n")
}

func TestAttributesAreOfferedAsComments(t *testing.T) {
	file := parcelsWith(`"rider":{"id":#O,"name":"R #O","phone":"+4930123#O"},"failure":{"text":"closed"},"awb":"A#D"`)
	p := usable(t, file)
	require.Empty(t, p.Profile.Attributes())
	before, offer, _ := strings.Cut(p.YAML, "# attributes:")
	const want = "attributes:\n  courier: {path: rider.name, null_clears: true}\n  reason: failure.text\n  tracking_number: awb\n  courier_phone: rider.phone\n"
	require.Equal(t, want, "attributes:"+strings.ReplaceAll(offer, "# ", ""))

	again := proposeAgain(t, file, before+want+"attribute_labels: {courier: {en: Rider}}\n")

	require.Contains(t, again, "\n"+want+"attribute_labels:\n  courier: {en: Rider}\n")
	_, err := input.ParseProfile([]byte(again))
	require.NoError(t, err)
}

func TestTheDemoEnablesOnlyAttributesWithoutContactData(t *testing.T) {
	for members, want := range map[string]string{
		`"driverId":#O,"cancelReason":"x","awb":"0123456#O#D","customer_name":"C","route":"r"`: "courier reason tracking_number",

		`"driver":"d#O@example.com"`:                  "",
		`"driver_id":"+49 30 1234#O"`:                 "",
		`"rider":"01012345#O"`:                        "",
		`"reason":"call 010-1234-5#O"`:                "",
		`"driver_phone":"1","driver":{"address":"x"}`: "",
		`"note_for_driver":"ring"`:                    "",
		`"courier":"carrier #O"`:                      "", // it is the dimension service
		`"tracking_number":#D`:                        "", // it is the ID
	} {
		p := usable(t, parcelsWith(members))

		require.NoError(t, p.EnableAttributes())

		require.ElementsMatch(t, strings.Fields(want), p.Profile.Attributes(), members)
	}
}
