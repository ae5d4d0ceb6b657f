//go:build e2e

package e2e_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/browser"
	"deliverystat/e2e/kafka"
)

// The events of a source never get to the input if they are rejected, and the board of
// every replica says so: also of one that reads no source.
func TestTheBoardWarnsOfRejectedSourceEvents(t *testing.T) {
	t.Parallel()
	d := install(t)
	source := d.topic("orders")
	require.NoError(t, d.client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: partitions}))
	d.serve("one", "--roles=processors", "--sources="+source)
	r := d.serve("two", "--roles=api", "--sources="+source)
	waitReady(t, r)
	page := openBoard(t, r, "?lang=en")
	waitShown(t, page, "that it is current", isCurrent)
	warnings := func() string {
		text, err := browser.Eval[string](page, `(() => { const w = document.getElementById("warnings"); return w.hidden ? "" : w.textContent; })()`)
		require.NoError(t, err)
		return text
	}
	require.Empty(t, warnings())

	for i := range 40 {
		record := d.record(fmt.Sprintf("D-%d", i), "CREATED", i)
		record.Topic, record.Value = source, []byte(`{"state":"CREATED"}`)
		if d.produce(record); i == 1 {
			eventually(t, "the board shows two strays", func() (string, bool) {
				text, err := browser.Eval[string](page, `document.getElementById("rejected").textContent`)
				require.NoError(t, err)
				return text, text == "· 2 rejected events"
			})
			require.Empty(t, warnings())
			require.NoError(t, page.Screenshot("rejected-strays"))
		}
	}

	want := "Rejected events are missing from these numbers40 events of source " + source + " were rejected (missing_field)"
	eventually(t, "the board warns", func() (string, bool) { return warnings(), strings.HasPrefix(warnings(), want) })
	require.NoError(t, page.Screenshot("refused-en"))
	_, err := browser.Eval[bool](page, `(() => { const s = document.getElementById("language"); s.value = "ko"; return s.dispatchEvent(new Event("change", {bubbles: true})); })()`)
	require.NoError(t, err)
	eventually(t, "it warns in Korean", func() (string, bool) {
		return warnings(), strings.Contains(warnings(), "--profile로 필드 위치를")
	})
	require.NoError(t, page.Screenshot("refused-ko"))
	require.Empty(t, page.Problems())
}

// The counts do not change when a source is deleted, so the stream has to send the warning by itself.
func TestTheBoardSaysThatASourceIsGone(t *testing.T) {
	t.Parallel()
	d := install(t)
	source := d.topic("orders")
	require.NoError(t, d.client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 1}))
	r := d.serve("one", "--sources="+source)
	waitReady(t, r)
	page := openBoard(t, r, "?lang=en")
	waitShown(t, page, "that it is current", isCurrent)

	require.NoError(t, d.client.DeleteTopic(t.Context(), source))

	eventually(t, "the board warns, and is not current", func() (string, bool) {
		text, err := browser.Eval[string](page, `document.body.innerText`)
		require.NoError(t, err)
		return text, strings.Contains(text, "These numbers may be wrong") && strings.Contains(text, source+" does not exist") &&
			strings.Contains(text, "Not current")
	})
	require.NoError(t, page.Screenshot("source-gone"))
	require.Empty(t, page.Problems())
}
