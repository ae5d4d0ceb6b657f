package corrections_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/counting"
	"deliverystat/operations/repair/corrections"
)

// datesClosing reports whether the time of the only row of a file counts as that of its status. $T stands for that time.
func datesClosing(t *testing.T, format corrections.Format, timePaths, text string) bool {
	t.Helper()
	if format.Profile, _ = input.BuiltinProfile(input.BuiltinProfileName); timePaths != "" {
		var err error
		format.Profile, err = input.ParseProfile([]byte("name: p\nevent: {delivery_id: id, status: state, occurred_at: " + timePaths + "}"))
		require.NoError(t, err)
	}
	from := samples.NewReader(strings.NewReader(strings.ReplaceAll(text, "$T", "2025-11-30T10:05:00Z")))
	file, err := corrections.ReadFile(t.Context(), from, format, counting.DefaultSettings(), nil, nil)
	require.NoError(t, err)
	require.Len(t, file.Rows, 1, file.Invalid.String())
	return !file.Rows[0].Updated
}

func TestOnlyTheNameOfAColumnSaysThatItDatesTheStatus(t *testing.T) {
	for want, names := range map[bool]string{
		true: "occurred_at occurredAt status_changed_at status_updated_at StatusTime STATUS_DT state_since last_status_change status_modified_on " +
			"delivery_status_date closed_at date_closed delivered_at DeliveredOn completed_at finished_at_utc",
		false: "updated_at modified_at last_modified last_updated lastUpdatedAt date_updated changed_at upd_dt ts timestamp created_at mtime geaendert_am 수정일시 " +
			"payment_status_changed_at status_synced_at statement_date estimated_delivered_at delivery_updated_at disclosed_at cancelled_at picked_up_at",
	} {
		for name := range strings.FieldsSeq(names) {
			require.Equal(t, want, datesClosing(t, corrections.Format{}, name, "id,state,"+name+"\nD,DELIVERED,$T\n"), name)
		}
	}
}

func TestTheColumnThatARowsTimeIsFromDecides(t *testing.T) {
	const fallbacks, header = "[delivered_at, cancelled_at, upd_dt]", "id,state,delivered_at,cancelled_at,upd_dt\n"
	for _, c := range []struct {
		paths, text string
		want        bool
	}{
		{fallbacks, header + "D,DELIVERED,$T,,2025-12-01T10:00:00Z\n", true},
		{fallbacks, header + "D,CANCELLED,,$T,2025-12-01T10:00:00Z\n", true},
		{fallbacks, header + "D,FAILED,,,$T\n", false},
		{fallbacks, header + "D,RETURNED,$T,,2025-12-01T10:00:00Z\n", false},
		{"upd_dt", `{"id":"D","state":"DELIVERED","upd_dt":"$T","payment":{"status_at":"$T"}}`, false},
		{"upd_dt", header + "D,DELIVERED,2025-11-01T10:00:00Z,,$T\n", false},
		{"[occurred_at, upd_dt]", `{"id":"D","state":"DELIVERED","occurred_at":null,"upd_dt":"$T"}`, false},
		{"occurred_at", "id,state,updated_at\nD,DELIVERED,$T\n", false},
		{"times.status_changed_at", `{"id":"D","state":"DELIVERED","times":{"status_changed_at":"$T"}}`, true},
		{"status_changed_at", "delivery_id,status,updated_at\nD,DELIVERED,$T\n", false},
		{"upd_dt", "id,state,upd_dt,occurred_at\nD,PICKED_UP,2025-12-01T10:00:00Z,$T\n", true},
		{"upd_dt", "id,state,upd_dt,occurred_at\nD,PICKED_UP,$T,\n", false},
		{"status_changed_at", "id,state,status_changed_at\nD,PICKED_UP,$T\n", true},
		{"upd_dt", "delivery_id,status,occurred_at\nD,DELIVERED,$T\n", true},
		{"", "delivery_id,status,Occurred At\nD,DELIVERED,$T\n", true},
		{"", `{"specversion":"1.0","id":"1","source":"s","type":"t","time":"$T","data":{"delivery_id":"D","status":"DELIVERED"}}`, true},
		{"", `{"op":"r","source":{"table":"deliveries"},"before":null,"after":{"delivery_id":"D","status":"DELIVERED","updated_at":"$T"}}`, false},
	} {
		require.Equal(t, c.want, datesClosing(t, corrections.Format{}, c.paths, c.text), c)
	}
}

func TestAnImportTakesAMappedTimeAsThatOfItsEvent(t *testing.T) {
	for name, want := range map[string]bool{"ts": true, "changed_at": true, "updated_at": false, "last_modified": false} {
		require.Equal(t, want, datesClosing(t, corrections.Format{Import: true}, name, "id,state,"+name+"\nD,DELIVERED,$T\n"), name)
	}
}
