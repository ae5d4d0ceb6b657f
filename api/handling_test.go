package api_test

import (
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/desk"
	"deliverystat/model"
)

func TestEndedClaimsStayInTheDelivery(t *testing.T) {
	loadValidator()
	synctest.Test(t, func(t *testing.T) {
		w, _ := deskWorld(t)
		row := rowOf("D")
		w.deliveries.set(at(-1, -1, 17), row)
		a := w.api(t)
		change := func(method, query, body string) {
			t.Helper()
			require.Equal(t, http.StatusOK, send(t, a, method, "/v1/deliveries/D/taken"+query, body).StatusCode)
		}
		// shown has the holder, the owner and the past claims.
		shown := func() string {
			d := get(t, a, "/v1/deliveries/D").object(t)
			taken, _ := d["taken"].(map[string]any)
			return fmt.Sprintf("%v, %v, %v", taken["by"], d["owner"], d["past_claims"])
		}
		owns := func(name string) bool {
			require.Equal(t, http.StatusOK, get(t, a, "/v1/deliveries?owner="+name).StatusCode)
			require.NotNil(t, w.deliveries.asked.IDs)
			return w.deliveries.asked.IDs["D"]
		}
		const refund = "map[at:2000-01-01T00:00:00Z by:early note:refund promised]"
		const callBack = "map[at:2000-01-01T00:00:00Z by:late note:call back]"

		change(http.MethodPut, "", `{"by":"early","note":"refund promised"}`)
		require.Equal(t, "early, early, <nil>", shown())

		row.Status++
		w.deliveries.set(at(-1, -1, 18), row)
		require.Equal(t, "<nil>, early, ["+refund+"]", shown(), "the next status")

		change(http.MethodPut, "", `{"by":"late","note":"call back","until":"15m"}`)
		require.Equal(t, "late, late, ["+refund+"]", shown())
		<-time.After(15 * time.Minute)
		require.Equal(t, "<nil>, late, ["+callBack+" "+refund+"]", shown(), "the end of the snooze")
		require.Equal(t, []bool{true, false}, []bool{owns("LATE"), owns("early")})

		before := row
		row.Since += int64(48 * time.Hour)
		row.Timeline = []model.StatusTimes{{Status: row.Status, First: row.Since, Last: row.Since}}
		w.deliveries.set(at(-1, -1, 19), row)
		require.Equal(t, "<nil>, <nil>, <nil>", shown(), "a later delivery with the same ID")
		require.False(t, owns("late"))

		row = before
		w.deliveries.set(at(-1, -1, 20), row)
		change(http.MethodDelete, "?by=late", "")
		require.Equal(t, "<nil>, <nil>, ["+callBack+" "+refund+"]", shown(), "released")
		require.False(t, owns("late"))
		require.NotContains(t, get(t, a, "/v1/rules").object(t), "owners")

		row.Closed, row.ClosedAt = true, row.Since
		w.deliveries.set(at(-1, -1, 21), row)
		require.Equal(t, "<nil>, <nil>, <nil>", shown(), "closed")
		require.Equal(t, "["+callBack+" "+refund+"]", fmt.Sprint(get(t, a, "/v1/deliveries/D").object(t)["notes"]))
	})
}

func TestAClosedDeliveryShowsEachNoteOnceWithItsAuthor(t *testing.T) {
	t.Parallel()
	w, _ := deskWorld(t)
	row := rowOf("D")
	w.deliveries.set(at(-1, -1, 17), row, rowOf("other"))
	a := w.api(t)
	for _, body := range []string{
		`{"by":"early","note":"refund promised"}`, `{"by":"late","from":"early"}`, `{"by":"night","from":"late","note":"paid"}`,
	} {
		require.Equal(t, http.StatusOK, send(t, a, http.MethodPut, "/v1/deliveries/D/taken", body).StatusCode)
	}
	require.Equal(t, []any{"night"}, get(t, a, "/v1/rules").object(t)["owners"])
	row.Closed, row.ClosedAt = true, row.Since
	w.deliveries.set(at(-1, -1, 18), row)
	require.Equal(t, http.StatusOK, send(t, a, http.MethodPut, "/v1/deliveries/other/taken", `{"by":"night"}`).StatusCode)

	require.JSONEq(t, `[["night","paid"],["early","refund promised"]]`, gjson.GetBytes(get(t, a, "/v1/deliveries/D").body, "notes.#.[by,note]").Raw)
}

func TestANoteHasItsAuthorAfterAHandoverAndBack(t *testing.T) {
	t.Parallel()
	w, _ := deskWorld(t)
	row := rowOf("D")
	w.deliveries.set(at(-1, -1, 17), row)
	a := w.api(t)
	claim := func(bodies ...string) {
		for _, body := range bodies {
			require.Equal(t, http.StatusOK, send(t, a, http.MethodPut, "/v1/deliveries/D/taken", body).StatusCode)
		}
	}
	shown := func(member string) string {
		return gjson.GetBytes(get(t, a, "/v1/deliveries/D").body, member+".#.[by,note]").Raw
	}
	const notes = `["early","courier is sick"],["early","refund promised"]`

	claim(`{"by":"early","note":"refund promised"}`, `{"by":"early","from":"early","note":"courier is sick"}`)
	require.Equal(t, `[["early","refund promised"]]`, shown("past_claims"))
	claim(`{"by":"late","from":"early"}`, `{"by":"early","from":"late"}`, `{"by":"late","from":"early"}`)
	require.Equal(t, `[`+notes+`]`, shown("past_claims"))

	row.Status++
	row.Since++
	w.deliveries.set(at(-1, -1, 18), row)
	require.Equal(t, `[["late",""],`+notes+`]`, shown("past_claims"), "the ended claim has no note of its own")

	row.Closed, row.ClosedAt = true, row.Since
	w.deliveries.set(at(-1, -1, 19), row)
	require.Equal(t, `[`+notes+`]`, shown("notes"))
}

// A stored record can repeat a note for each takeover.
func TestAStoredCopyOfANoteIsNotShown(t *testing.T) {
	t.Parallel()
	w, d := deskWorld(t)
	w.deliveries.set(at(-1, -1, 17), rowOf("D"))
	a := w.api(t)
	require.Equal(t, http.StatusOK, send(t, a, http.MethodPut, "/v1/deliveries/D/taken", `{"by":"early","note":"paid"}`).StatusCode)
	for _, by := range []string{"late", "night"} {
		earlier := d.state.Claims["D"]
		next := earlier
		next.By, next.Previous = by, &earlier
		d.state = &desk.State{Claims: map[string]desk.Claim{"D": next}}
	}

	body := get(t, a, "/v1/deliveries/D").body
	require.JSONEq(t, `[["early","paid"]]`, gjson.GetBytes(body, "past_claims.#.[by,note]").Raw)
	require.JSONEq(t, `[["early","paid"]]`, gjson.GetBytes(body, "note_log.#.[by,note]").Raw)
}

func TestEqualNotesOfSeveralPeopleKeepTheirAuthors(t *testing.T) {
	loadValidator()
	synctest.Test(t, func(t *testing.T) {
		w, _ := deskWorld(t)
		a, row := w.api(t), rowOf("D")
		row.Since = time.Now().UnixNano()
		row.Timeline = []model.StatusTimes{{Status: row.Status, First: row.Since, Last: row.Since}}
		w.deliveries.set(at(-1, -1, 17), row)
		for _, by := range []string{"early", "late", "night"} {
			until := time.Now().Add(time.Hour).Format(time.RFC3339)
			body := `{"by":"` + by + `","note":"no answer","until":"` + until + `"}`
			require.Equal(t, http.StatusOK, send(t, a, http.MethodPut, "/v1/deliveries/D/taken", body).StatusCode)
			<-time.After(2 * time.Hour)
		}
		const want = `[["night","no answer"],["late","no answer"],["early","no answer"]]`

		require.JSONEq(t, want, gjson.GetBytes(get(t, a, "/v1/deliveries/D").body, "past_claims.#.[by,note]").Raw)
		row.Closed, row.ClosedAt = true, row.Since
		w.deliveries.set(at(-1, -1, 18), row)
		require.JSONEq(t, want, gjson.GetBytes(get(t, a, "/v1/deliveries/D").body, "notes.#.[by,note]").Raw)
	})
}

func TestAClosedDeliveryHasNoNotesOfAnEarlierDeliveryWithItsID(t *testing.T) {
	loadValidator()
	synctest.Test(t, func(t *testing.T) {
		w, _ := deskWorld(t)
		a, row := w.api(t), rowOf("D")
		for i, note := range []string{"about the first", "about the second"} {
			<-time.After(48 * time.Hour)
			row.Since = time.Now().UnixNano()
			row.Timeline = []model.StatusTimes{{Status: row.Status, First: row.Since, Last: row.Since}}
			w.deliveries.set(at(-1, -1, int64(17+i)), row)
			require.Equal(t, http.StatusOK, send(t, a, http.MethodPut, "/v1/deliveries/D/taken", `{"by":"early","note":"`+note+`"}`).StatusCode)
		}
		row.Closed, row.ClosedAt = true, row.Since
		w.deliveries.set(at(-1, -1, 19), row)

		require.JSONEq(t, `["about the second"]`, gjson.GetBytes(get(t, a, "/v1/deliveries/D").body, "notes.#.note").Raw)
	})
}

func TestOwnerNeedsANameAndLiveDeliveries(t *testing.T) {
	t.Parallel()
	a := newWorld(t).api(t)
	for _, query := range []string{"owner=", "owner=desk&closed=true"} {
		require.Equal(t, []string{"owner"}, errorsOf(t, get(t, a, "/v1/deliveries?"+query)), query)
	}
}
