package proposal_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/samples"
)

// twoStatuses is a log in which a flag has the better name, and another field the steps.
func twoStatuses() string {
	paths := repeat(4, "entered/held released/clear packed/clear issued/clear", "entered/held released/clear", "entered/held")
	return journeys(paths, `{"parcel_id":#D,"lock_status":"#P","what":"#S","at":"#T","shop":"s#O"}`)
}

func TestTheStatusIsAskedAboutFirstAndItsAnswerIsKept(t *testing.T) {
	first := proposeForFile(t, twoStatuses())
	require.Equal(t, []string{`# ? Should status be what, such as "entered", "released", "packed", instead of lock_status? If so, set that path. ` +
		"Then run profile propose again, with --profile and this file."}, questionsOf(first))

	second := proposeAgain(t, twoStatuses(), strings.Replace(first, "status: lock_status", "status: what", 1))
	require.Contains(t, second, "live: ENTERED 1, RELEASED 1; closed: ISSUED 4\n")
	require.Len(t, questionsOf(second), 1, second)
	require.Contains(t, second, "? Does issued end a delivery?")
}

func TestGivenPathsAreKept(t *testing.T) {
	file := exported(parcelChanges(), "", `{"parcel_id":#D,"depot":"north","a":{"state":"#S"},"at":"#T","local":"#LT","day":"2026-03-24","due":"#P","until":"#LP"}`)
	for entries, counts := range map[string]string{
		"delivery_id: {join: [depot, parcel_id]}": allParcels + threeOnTime,
		"status: [b.state, a.state]":              allParcels + threeOnTime,
		"occurred_at: local":                      allParcels + threeOnTime,
		"region: depot":                           allParcels + threeOnTime,
		"event_id: absent":                        allParcels + threeOnTime,
		"promised_by: {date: day}":                "on time: 4, late: 0",
		"promised_by: until\n  zone: \"+09:00\"":  allParcels + threeOnTime,
	} {
		t.Run(entries, func(t *testing.T) {
			text := proposeAgain(t, file, "event:\n  "+entries)
			for entry := range strings.SplitSeq(entries, "\n  ") {
				require.Contains(t, text, "\n  "+entry+"\n")
			}
			require.Contains(t, text, counts)
		})
	}
}

func TestAGivenPathThatTheSampleLacksIsAnError(t *testing.T) {
	_, err := sampleOf(t, twoStatuses(), "event: {status: wat}").Profile("a file")
	require.EqualError(t, err, "the profile has status: wat, but no record has a value there; the fields are parcel_id, lock_status, what, at, shop")
}

func TestImplausibleAlternativesAreNotOffered(t *testing.T) {
	const row = `{"ref":"r#D","status":"#S","note":"note #D","at":"#T"}`
	requireProposal(t, exported(parcelChanges(), "", `{"now":`+row+`,"before":{"status":"#W","at":"#B"}}`), allParcels+"\n", "  delivery_id: now.ref\n")
}

func TestAJoinedIDCountsItsDeliveries(t *testing.T) {
	file := story(`{"carrier":"c#C","tracking_number":"70#N","status":"#S","occurred_at":"#T"}`, "CREATED", "PICKED_UP", "DELIVERED")
	require.Contains(t, proposeForFile(t, file), "The delivery ID: 3 of 4 values have several events")
}

func TestTheCauseOfUnreadableValuesIsNamed(t *testing.T) {
	for value, cause := range map[string]string{
		"\x00\x00\x00\x00\x2a\x02\x0eCREATED":                 "value is Avro or Protobuf with schema registry ID 42",
		"\x00\x00\x00\x00\x07\x02\x0eCREATED":                 "with --topic and --schema-registry-url",
		"\x08\x96\x01\x12\x07CREATED":                         "Avro and Protobuf need a schema registry",
		"\x0a\x03D-1\x12\x07CREATED":                          "Avro and Protobuf need a schema registry",
		"\x03\x05" + strings.Repeat("\x01", 16) + "x\x9c\x01": "AWS Glue Schema Registry wire format",
	} {
		var sample recordList
		sample.Add(&samples.Record{Key: []byte("1"), Value: []byte(value)})
		_, err := sample.Profile("a sample")
		require.ErrorContains(t, err, "1 of 1 records cannot be read")
		require.ErrorContains(t, err, cause)
	}
}
