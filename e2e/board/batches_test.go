//go:build e2e

package board_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

const (
	allRows   = "#list thead input"
	rowCount  = `document.querySelectorAll("#list tbody tr").length`
	barFields = "#batch-note, #batch-until"
)

// produceFor produces the live deliveries COURIER-0000, COURIER-0001 and so on.
func (s *shift) produceFor(t *testing.T, courier string, n int) (ids []string) {
	t.Helper()
	var records []kafka.Record
	for i := range n {
		ids = append(ids, fmt.Sprintf("%s-%04d", courier, i))
		records = append(records, s.RecordWith(ids[i], "PICKED_UP", -5, courierField, courier))
	}
	s.Produce(records...)
	s.awaitCounted(t)
	return ids
}

// openCourier lists the n deliveries of a courier as Kim.
func (s *shift) openCourier(t *testing.T, courier string, n int) {
	t.Helper()
	s.open(t, "kim", "order=id&attr.courier="+courier)
	waitValue(t, s.page, texts("#list-title")+`.replace(",", "")`, fmt.Sprint("Live deliveries ", n))
	waitValue(t, s.page, `document.querySelector("`+allRows+`") !== null`, "true")
}

// awaitHandling waits until a courier's deliveries have these numbers of each owner and count of notes, such as "kim 1".
func (s *shift) awaitHandling(t *testing.T, courier string, want map[string]int) {
	t.Helper()
	harness.Eventually(t, fmt.Sprint(courier, " has ", want), func() (string, bool) {
		got := map[string]int{}
		for cursor := ""; ; {
			code, body := harness.RequestAs(t, s.replica, "kim", http.MethodGet, "/v1/deliveries?limit=500&attr.courier="+courier+cursor, "")
			require.Equal(t, http.StatusOK, code, body)
			for _, listed := range body["deliveries"].([]any) {
				owner, _ := listed.(map[string]any)["owner"].(string)
				notes, _ := listed.(map[string]any)["note_log"].([]any)
				got[strings.TrimSpace(fmt.Sprint(owner, " ", len(notes)))]++
			}
			if body["next_cursor"] == nil {
				return fmt.Sprint(got), fmt.Sprint(got) == fmt.Sprint(want)
			}
			cursor = "&cursor=" + body["next_cursor"].(string)
		}
	})
}

func TestAllDeliveriesOfACourierAreOneBatch(t *testing.T) {
	t.Parallel()
	s := startShift(t)
	page := s.page
	claimFirstPage := func(t *testing.T, courier string, n int) {
		t.Helper()
		s.produceFor(t, courier, n)
		s.openCourier(t, courier, n)
		click(t, page, allRows)
		inBatch(t, page, "#batch-claim", "sick", "Claimed 50 of 50.")
	}
	claimAllRows := func(t *testing.T, note string) {
		t.Helper()
		waitValue(t, page, "(scrollTo(0, 1e6), "+rowCount+")", "80")
		click(t, page, allRows)
		inBatch(t, page, "#batch-claim", note, "Claimed 80 of 80.")
	}

	t.Run("scrolling and repeating", func(t *testing.T) {
		claimFirstPage(t, "A", 80)
		claimAllRows(t, "sick")
		s.awaitHandling(t, "A", map[string]int{"kim 1": 80})
		undoAll(t, page, 80)
		s.awaitHandling(t, "A", map[string]int{"0": 80})
		waitValue(t, page, visibleText("#recent-button"), "false")
	})
	t.Run("another note is another batch", func(t *testing.T) {
		claimFirstPage(t, "B", 80)
		claimAllRows(t, "back at noon")
		undoAll(t, page, 80)
		s.awaitHandling(t, "B", map[string]int{"kim 1": 50, "0": 30})
	})
	t.Run("the rest after a lost request", func(t *testing.T) {
		claimFirstPage(t, "C", 80)
		s.look(t, "apply-to-rest")
		loseResponse(t, page, false)
		click(t, page, "#batch-rest")
		waitText(t, page, "batch-failures", "No confirmation yet")
		click(t, page, "#batch-rest")
		waitValue(t, page, batchResult+` + `+visibleText("#batch-rest"), "Claimed 80 of 80.false")
		s.awaitHandling(t, "C", map[string]int{"kim 1": 80})
	})
	t.Run("the rest of a takeover is confirmed", func(t *testing.T) {
		var listed []string
		for _, id := range s.produceFor(t, "D", 80) {
			listed = append(listed, fmt.Sprintf(`{"delivery_id":%q}`, id))
		}
		changeAs(t, s.replica, "park", "/v1/batches/of-park", `{"action":"claim","deliveries":[`+strings.Join(listed, ",")+`]}`)
		s.open(t, "kim", "whose=@park")
		waitText(t, page, "list-title", "park 80")
		click(t, page, allRows)
		click(t, page, "#batch-take-over")
		click(t, page, "#handover-confirm")
		click(t, page, "#batch-rest")
		waitValue(t, page, texts("#handover[open] :is(h2, li)"), "Take over 30 deliveries?|park: 30")
		click(t, page, "#handover-confirm")
		waitValue(t, page, batchResult, "Took over 80 of 80.")
		undoAll(t, page, 80)
		s.awaitHandling(t, "D", map[string]int{"park 0": 80})
	})
	t.Run("beyond the limit of a batch", func(t *testing.T) {
		claimFirstPage(t, "E", 2_010)
		click(t, page, "#batch-rest")
		waitValue(t, page, texts("#batch-done, #batch-left-count"), "Claimed 2,000 of 2,000.|10 more deliveries of the list were not included.")
		click(t, page, "#batch-rest")
		waitValue(t, page, texts("#batch-done, #batch-left-count"), "Claimed 10 of 10.|")
		s.awaitHandling(t, "E", map[string]int{"kim 1": 2_010})
		undoAll(t, page, 10)
		click(t, page, "#recent-button")
		click(t, page, "#recent li button")
		waitValue(t, page, batchResult, "Restored 2,000 of 2,000.")
	})
	require.Empty(t, page.Problems())
}

func TestABatchChangesOnlyWhatWasMeant(t *testing.T) {
	t.Parallel()
	s := startShift(t)
	page, r := s.page, s.replica

	for courier, second := range map[string]string{"same": "sick", "other": "back at noon"} {
		t.Run("overlapping batches with the "+courier+" note", func(t *testing.T) {
			ids := s.produceFor(t, courier, 2)
			s.openCourier(t, courier, 2)
			inBatch(t, page, "#batch-claim", "sick", "Claimed 2 of 2.", ids...)
			inBatch(t, page, "#batch-claim", second, "Claimed 1 of 1.", ids[0])
			for _, step := range [][2]string{
				{"last", "Restored 1 of 2.|Changed since, and left as it is: " + ids[0]}, {"first", "Restored 1 of 1."}, {"first", "Restored 2 of 2."},
			} {
				click(t, page, "#recent-button")
				click(t, page, "#recent li:"+step[0]+"-child button")
				waitValue(t, page, batchResult, step[1])
			}
			s.awaitHandling(t, courier, map[string]int{"0": 2})
			waitValue(t, page, visibleText("#recent-button"), "false")
		})
	}
	for courier, leave := range map[string]string{"unfiltered": "#list-filter button", "deselected": rowBox("deselected-0000")} {
		t.Run("a note and a snooze pass to no other row if "+courier, func(t *testing.T) {
			ids, other := s.produceFor(t, courier, 2), s.produceFor(t, "a-"+courier, 1)[0]
			claimAs(t, r, "park", ids[0])
			s.openCourier(t, courier, 2)
			click(t, page, allRows)
			fillIn(t, page, "#batch-until", "1h")
			inBatch(t, page, "#batch-claim", "sick", "Snoozed 1 of 2.|Not saved: claimed by park since TIME. "+ids[0])
			waitValue(t, page, valuesOf(barFields), "sick|1h")
			click(t, page, leave)
			waitValue(t, page, checkedIDs+" + "+valuesOf(barFields), "|")
			press(t, page, "a")
			waitValue(t, page, fmt.Sprintf(`document.querySelector('#list:not(.asking) [data-id=%q]') !== null`, other), "true")
			click(t, page, rowBox(other))
			press(t, page, "t")
			awaitStored(t, r, other, "[taken.by,taken.until,note_log]", `["kim",null]`)
		})
	}
	for courier, ticksFirst := range map[string]bool{"before": false, "after": true} {
		t.Run("a parcel goes to another courier "+courier+" the heading is ticked", func(t *testing.T) {
			ids := s.produceFor(t, courier, 3)
			s.openCourier(t, courier, 3)
			require.NoError(t, page.Point(middleOf(t, page, rowButton(ids[0]))))
			if ticksFirst {
				click(t, page, allRows)
			}
			s.Produce(s.RecordWith(ids[1], "DELIVERING", -1, courierField, "substitute"))
			waitValue(t, page, texts("#list-title")+" + "+rowCount, "Live deliveries 23")
			if !ticksFirst {
				click(t, page, allRows)
			}
			waitValue(t, page, checkedIDs+" + "+texts("#batch-count"), ids[0]+","+ids[2]+"2 selected")
			inBatch(t, page, "#batch-claim", "sick", "Claimed 2 of 2.")
			awaitStored(t, r, ids[1], "[owner,note_log]", `[]`)
		})
	}
	t.Run("a release without a claim reports its note", func(t *testing.T) {
		id := s.produceFor(t, "free", 1)[0]
		s.openCourier(t, "free", 1)
		inBatch(t, page, "#batch-release", "depot closed", "Released 0 of 1.|Nothing to release, but the note was saved: "+id, id)
	})
	t.Run("a takeover leaves an ended claim ended", func(t *testing.T) {
		ids := s.produceFor(t, "shift", 2)
		for _, id := range ids {
			claimAs(t, r, "park", id)
		}
		s.Produce(s.RecordWith(ids[1], "DELIVERING", -1, courierField, "shift"))
		awaitStored(t, r, ids[1], "[taken,owner]", `["park"]`)
		s.openCourier(t, "shift", 2)
		click(t, page, allRows)
		click(t, page, "#batch-take-over")
		click(t, page, "#handover-confirm")
		waitValue(t, page, batchResult, "Took over 2 of 2.")
		awaitStored(t, r, ids[0], "[taken.by,owner]", `["kim","kim"]`)
		awaitStored(t, r, ids[1], "[taken.by,owner]", `["kim"]`)
	})
	t.Run("a pasted text is not cut", func(t *testing.T) {
		id := s.produceFor(t, "paste", 1)[0]
		s.openCourier(t, "paste", 1)
		click(t, page, rowBox(id))
		click(t, page, rowButton(id))
		click(t, page, "#closing summary")
		fillIn(t, page, "#closing-status", "FAILED")
		for _, form := range [][4]string{
			{"#closing-reason", "#closing-send", "closing-why", "the reason must have 1 to 500 characters"},
			{"#batch-note", "#batch-claim", "batch-failures", "the note has 600 characters, and the maximum is 500"},
			{"#note", "#take", "taking-why", "the note has 600 characters, and the maximum is 500"},
		} {
			do(t, page, `document.querySelector("`+form[0]+`").focus(); document.execCommand("insertText", false, "x".repeat(600));`)
			click(t, page, form[1])
			waitText(t, page, form[2], form[3])
			waitValue(t, page, valuesOf(form[0])+".length", "600")
		}
	})
	require.Empty(t, page.Problems())
}
