//go:build e2e

package board_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/browser"
)

// fifthRefresh is a script that opens a board whose clock is wrong by some milliseconds. It returns the server's time of
// the fifth refresh of the list, within the interval. The board's clock advances only by its waits, so the result is exact.
const fifthRefresh = `(async (wrongBy) => {
	const {Board} = await import("/board/board.js");
	let now = Date.now() + wrongBy, onTheServer;
	const board = new Board(() => now), read = board.read.bind(board), later = setTimeout;
	board.read = async (path) => {
		const response = await read(path);
		if (path === "v1/statuses") onTheServer = Date.parse(response.headers.get("Deliverystat-Time"));
		return response;
	};
	board.show = board.look = board.list.look = () => {};
	await board.learn();
	await new Promise((resolve) => {
		let left = 5;
		window.setTimeout = (wake, ms) => {
			now += ms;
			onTheServer += ms;
			if (--left > 0) wake();
			else resolve();
		};
		board.repeat(board.list);
	});
	window.setTimeout = later;
	return onTheServer %% 10_000;
})(%d)`

func TestBoardsKeepTheClockOfTheServer(t *testing.T) {
	t.Parallel()
	c := serveRiders(t)
	page := openQueue(t, c.replica, "of-late")
	waitText(t, page, "list-title", "Needs attention 5")

	t.Run("wrong clocks refresh in the same millisecond", func(t *testing.T) {
		times := map[float64]bool{}
		for _, wrongBy := range []int{0, 300, 5_000, -3_601_234} {
			at, err := browser.Eval[float64](page, fmt.Sprintf(fifthRefresh, wrongBy))
			require.NoError(t, err)
			times[at] = true
		}
		require.Len(t, times, 1)
	})
	t.Run("a clock that goes wrong later is corrected", func(t *testing.T) {
		require.NoError(t, page.Before(hasten))
		require.NoError(t, page.Go("http://"+c.replica.HTTP+"/?lang=en&show=all"))
		waitText(t, page, "list-title", "Live deliveries 5")
		do(t, page, `const right = Date.now; Date.now = () => right() - 3_600_000;`) // a jump ahead would renew the connection
		c.scan(9, "CREATED", -150, "")
		waitValue(t, page, texts("#list [data-id=P-9] .age")+`.slice(0, 3)`, "2 h")
	})
}
