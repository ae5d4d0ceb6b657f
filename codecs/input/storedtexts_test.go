package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// Rows of earlier releases hold these reasons, so the texts here never change.
func TestTheReasonsOfRemovalsKeepTheirReleasedWording(t *testing.T) {
	const deleted, marked = "the row was deleted", "the row is marked as removed"

	byDelete := decodedBy(t, ofColumns+", deleted: remove}", `{"id":"P1"}`, deletedRow(rowIn("CREATED")))
	byMark := decodedBy(t, ofColumns+", removed: {gone: [true]}}", "", flattened(rowIn("CREATED"), `"gone":true`))

	require.Equal(t, deleted, byDelete.Event.Correction.Reason)
	require.Equal(t, marked, byMark.Event.Correction.Reason)
	require.True(t, (&model.Correction{Kind: model.CorrectionRemove, Reason: deleted}).FromStream())
	require.True(t, (&model.Correction{Kind: model.CorrectionRemove, Reason: marked}).Marked())
}

// Checkpoint rows of earlier releases hold these lines, so the texts here never change.
func TestTheDescriptionOfAMappingKeepsItsReleasedWording(t *testing.T) {
	const required = "delivery_id: id, status: state, "
	for settings, want := range map[string][]string{
		"occurred_at: [$commit, at, $record], region: [area, city], store_id: {join: [chain, shop]}, deleted: remove": {
			"occurred_at at at", "store_id at chain joined with shop", "region at area, else city",
			"occurred_at is the commit time of a change event that has one",
			"occurred_at is the timestamp of the record where it is not there",
			"a deleted row is removed from the counts",
		},
		"occurred_at: [at, $commit], promised_by: {date: day}, starts_at: {slot: window}, zone: $event, deleted: CANCELLED": {
			"occurred_at at at", "promised_by at day, where midnight stands for its day", "starts_at at window, as a slot",
			"occurred_at is the commit time of a change event where it is not there",
			"times without zone are in the zone of occurred_at", "a deleted row means CANCELLED",
		},
		"occurred_at: at, closed_at: {DELIVERED: done}, zone: UTC, dates: day-first, unix_times: utc, events: scans": {
			"occurred_at at at", "closed_at of DELIVERED at done", "times without zone are of zone UTC",
			"dates such as 01/02/2026 are day-first", "times that are numbers are utc", "a record holds the events at scans",
		},
		"occurred_at: at, only: {kind: [parcel]}, except: {test: [yes, null]}, removed: {gone: [true]}": {
			"occurred_at at at", `only with "parcel" at kind`, `except with "yes" or null at test`,
			`a record removes its delivery with "true" at gone`,
		},
	} {
		decoder, err := profile(t, "name: p\nextends: built-in\nevent: {"+required+settings+"}").NewDecoder(input.FormatAuto)
		require.NoError(t, err)

		require.Equal(t, append([]string{"delivery_id at id", "status at state"}, want...), decoder.Describe(), settings)
	}
}
