//go:build e2e

package board_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// watchBoard is a script that notes each moment at which the board is not current. It also counts the frames without a
// change in a stream of its own.
const watchBoard = `window.doubts = []; window.quietFrames = 0;
	new MutationObserver(() => {
		if (document.body.classList.contains("not-current")) doubts.push(document.querySelector(".freshness").textContent);
	}).observe(document.body, {attributes: true, attributeFilter: ["class"]});
	new EventSource("v1/counts/stream").addEventListener("as_of", () => quietFrames++);`

// The last frame of a burst has the greatest staleness, and the board adds the time until the next frame. The test runs
// alone, because a replica on a busy machine is not current.
func TestAHealthyBoardStaysCurrentAfterBursts(t *testing.T) {
	const bursts, perSource = 3, 200
	d := harness.Install(t)
	var sources []string
	for i := range 5 {
		sources = append(sources, d.Topic(fmt.Sprint("orders-", i)))
		require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: sources[i], Partitions: harness.Partitions}))
	}
	r := d.Serve("one", "--sources="+strings.Join(sources, ","))
	harness.AwaitReady(t, r)
	page := openBoard(t, r, "?lang=en")
	waitShown(t, page, "that it is current", isCurrent)
	do(t, page, watchBoard)

	var live int64
	for range bursts {
		var events []kafka.Record
		for i := range perSource * len(sources) {
			live++
			event := d.RecordAgo(fmt.Sprint("D-", live), "CREATED", 0, "")
			event.Topic = sources[i%len(sources)]
			events = append(events, event)
		}
		d.Produce(events...)
		waitShown(t, page, "the burst", func(s shown) bool { return s.Total == live })
		do(t, page, `quietFrames = 0`)
		waitValue(t, page, `quietFrames >= 3`, "true")
	}

	doubts, err := browser.Eval[[]string](page, `doubts`)
	require.NoError(t, err)
	require.Empty(t, doubts)
}
