package input_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAPathIntoOneElementOfTheEventsIsWarnedOf(t *testing.T) {
	const head = "name: p\nevent:\n  delivery_id: id\n  status: state\n  occurred_at: at\n"
	const events = "  events: data.scans\n"
	for settings, want := range map[string]string{
		"  promised_by: data.scans.-1.due":                      "data.scans.-1.due of promised_by",
		"  starts_at: {date: day, time: data.scans.0.due}":      "data.scans.0.due of starts_at",
		"  region: [area, $value.data.scans.0.due]":             "$value.data.scans.0.due of region",
		"  order_id: {join: [shop, data.scans.2.due]}":          "data.scans.2.due of order_id",
		"  closed_at: {DELIVERED: data.scans.0.due}":            "data.scans.0.due of closed_at",
		"  except: {data.scans.0.due: [x]}":                     "data.scans.0.due of a filter",
		"  removed: {data.scans.0.due: [x]}":                    "data.scans.0.due of removed",
		"attributes: {courier: [courier, data.scans.-1.due]}\n": "data.scans.-1.due of attribute courier",
	} {
		require.Equal(t, []string{"the path " + want + " takes the value of one element of data.scans for all events of a record: " +
			"to read the value of each event, change the path to due"}, profile(t, head+events+settings).Warnings())
		require.Empty(t, profile(t, head+settings).Warnings(), "the list is a history")
	}
	for _, path := range []string{"due", "legs.0.due", "data.sent", "data.scans_total.0.due", "data.scans.meta.due"} {
		require.Empty(t, profile(t, head+events+"  promised_by: "+path).Warnings(), path)
	}
}
