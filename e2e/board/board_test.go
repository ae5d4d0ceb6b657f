//go:build e2e

package board_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/external/browser"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/model"
)

// openBoard opens the board of a replica in Chromium.
func openBoard(t *testing.T, r *replica.Replica, query string) *browser.Page {
	t.Helper()
	page, err := browser.Open(t.Context(), "about:blank")
	require.NoError(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			_ = page.Screenshot("failed-" + t.Name())
		}
		page.Close()
	})
	require.NoError(t, page.Zone(zoneAtNoon())) // the board counts closings since midnight
	require.NoError(t, page.Go("http://"+r.HTTP+"/"+query))
	return page
}

// shown is what the board shows at one moment.
type shown struct {
	State    string           `json:"state"`    // current, not-current, waiting
	Words    string           `json:"words"`    // about the age
	Position string           `json:"position"` // "–" before there is one
	Total    int64            `json:"total"`
	Live     map[string]int64 `json:"live"`
	Closed   map[string]int64 `json:"closed"`
}

// readBoard reads the board. Nothing is drawn between two lines of a script.
func readBoard(t *testing.T, page *browser.Page) shown {
	t.Helper()
	s, err := browser.Eval[shown](page, `(() => {
		const number = (e) => Number(e.textContent.replace(/[^0-9-]/g, "")) || 0;
		const tiles = (id) => Object.fromEntries(Array.from(document.querySelectorAll("#" + id + " li"), (li) => [li.dataset.status, number(li.querySelector("b"))]));
		const state = ["not-current", "waiting"].find((c) => document.body.classList.contains(c)) ?? "current";
		return {state, words: document.querySelector(".freshness").textContent.replace(/\s+/g, " ").trim(),
			position: document.getElementById("position").textContent,
			total: number(document.getElementById("total")), live: tiles("live"), closed: tiles("closed")};
	})()`)
	require.NoError(t, err)
	return s
}

// waitShown waits until the board shows what is asked for.
func waitShown(t *testing.T, page *browser.Page, what string, ok func(shown) bool) shown {
	t.Helper()
	var last shown
	harness.Eventually(t, "the board shows "+what, func() (string, bool) {
		last = readBoard(t, page)
		return fmt.Sprintf("%+v", last), ok(last)
	})
	return last
}

func isCurrent(s shown) bool { return s.State == "current" }

func isNotCurrent(s shown) bool { return s.State == "not-current" }

// While events flow, every snapshot of the page shows the numbers of the model at the position that the page
// names; in the end those of the API too.
//
// It counts snapshots, so it does not run in parallel.
func TestTheBoardShowsTheTruth(t *testing.T) {
	d := harness.Install(t)
	r := d.Serve("one", "--dimensions=region,service", "--stuck-after=2s")
	harness.AwaitReady(t, r)
	page := openBoard(t, r, "")
	waitShown(t, page, "that it is current", isCurrent)

	simulation := d.Simulate("--events=30000", "--deliveries=6000", "--rate=3000", "--seed=3", "--duplicates=0.1", "--out-of-order=0.1")
	var snapshots []shown
	for running := true; running; {
		select {
		case <-simulation.Done:
			running = false
		default:
		}
		snapshots = append(snapshots, readBoard(t, page))
	}
	truth := simulation.Wait(t)
	d.RequireExact(truth, r)
	end := waitShown(t, page, "the end of the input", func(s shown) bool { return s.Position == d.End() && isCurrent(s) })

	require.Equal(t, harness.NonZero(truth.Counts), harness.NonZero(end.Live))
	require.Equal(t, harness.NonZero(truth.Closed), harness.NonZero(end.Closed))
	require.Equal(t, truth.Live, end.Total)
	world := d.ModelHistory()
	positions := map[string]bool{}
	for _, s := range append(snapshots, end) {
		if s.Position == "–" || s.Position == "0" {
			continue
		}
		p, err := model.ParsePosition(s.Position, harness.Partitions)
		require.NoError(t, err)
		live, closed := world.Counts("", p.Next)
		require.Equal(t, harness.NonZero(harness.Int64Counts(live)), harness.NonZero(s.Live), s.Position)
		require.Equal(t, harness.NonZero(harness.Int64Counts(closed)), harness.NonZero(s.Closed), s.Position)
		require.Equal(t, harness.Sum(s.Live), s.Total)
		positions[s.Position] = true
	}
	require.GreaterOrEqual(t, len(positions), 5, "different positions") // a busy machine counts in large steps
	require.Empty(t, page.Problems())

	t.Run("narrowed to a region", func(t *testing.T) {
		harness.Eventually(t, "the region is offered", func() (string, bool) {
			chosen, err := browser.Eval[string](page, `(() => { const s = document.querySelector("[data-dimension=region]");
				s.value = "=seoul";
				if (s.value) s.dispatchEvent(new Event("change", {bubbles: true}));
				return s.value; })()`)
			require.NoError(t, err)
			return chosen, chosen != ""
		})
		seoul, err := r.Counts(t.Context(), "region=seoul")
		require.NoError(t, err)
		got := waitShown(t, page, "the counts of the region", func(s shown) bool { return s.Total == seoul.Live && isCurrent(s) })
		require.Equal(t, harness.NonZero(seoul.Counts), harness.NonZero(got.Live))
		address, err := browser.Eval[string](page, "location.search")
		require.NoError(t, err)
		require.Equal(t, "?region=seoul", address)
	})
	t.Run("the longest stuck ones, and one of them by search", func(t *testing.T) {
		harness.Eventually(t, "stuck deliveries of the region", func() (string, bool) {
			n, err := browser.Eval[string](page, `document.getElementById("stuck-total").textContent`)
			require.NoError(t, err)
			response, err := r.Get(t.Context(), "/v1/deliveries?region=seoul&stuck=true&limit=1")
			require.NoError(t, err)
			var list struct {
				Total int64 `json:"total"`
			}
			require.NoError(t, json.Unmarshal(response.Body, &list))
			return n, list.Total > 0 && strings.ReplaceAll(n, ",", "") == strconv.FormatInt(list.Total, 10)
		})
		id, err := browser.Eval[string](page, `(() => { const b = document.querySelector("#list td button"); b.click(); return b.textContent; })()`)
		require.NoError(t, err)
		delivery, err := r.Delivery(t.Context(), id)
		require.NoError(t, err)
		harness.Eventually(t, "its timeline", func() (string, bool) {
			rows, err := browser.Eval[int](page, `document.querySelectorAll("#timeline li").length`)
			require.NoError(t, err)
			heading, err := browser.Eval[string](page, `document.getElementById("delivery-title").textContent`)
			require.NoError(t, err)
			return heading, rows >= len(delivery.Timeline) && heading == id
		})
		address, err := browser.Eval[string](page, "location.search")
		require.NoError(t, err)
		require.Equal(t, "?region=seoul&delivery="+id, address, "to be sent to somebody")
	})
	t.Run("the longest in a status, by its tile", func(t *testing.T) {
		response, err := r.Get(t.Context(), "/v1/deliveries?region=seoul&status=ASSIGNED&older_than=0s&limit=2")
		require.NoError(t, err)
		var list struct {
			Deliveries []struct {
				ID string `json:"delivery_id"`
			} `json:"deliveries"`
		}
		require.NoError(t, json.Unmarshal(response.Body, &list))
		require.Len(t, list.Deliveries, 2)
		want := list.Deliveries[0].ID + " " + list.Deliveries[1].ID
		_, err = browser.Eval[bool](page, `document.querySelector("#live li[data-status=ASSIGNED] button").click() ?? true`)
		require.NoError(t, err)
		harness.Eventually(t, "them", func() (string, bool) {
			got, err := browser.Eval[string](page, `Array.from(document.querySelectorAll("#list td button"), (b) => b.textContent).slice(0, 2).join(" ")`)
			require.NoError(t, err)
			return got, got == want
		})
	})
}

// When the server or its broker is down, the page says so, keeps its numbers, shows no change as saved, and
// reconnects by itself.
//
// It has a broker of its own, and the machine to itself.
func TestTheBoardSaysWhenItIsNotCurrent(t *testing.T) {
	harness.AllowLongWaits(t) // retries back off for up to a minute
	ctx, cancel := context.WithTimeout(t.Context(), harness.LongPatience)
	defer cancel()
	cluster, err := broker.StartProxied(ctx, t.TempDir(), 1)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	d := harness.NewDeploymentOn(t, cluster.Cluster)
	d.CreateTopics("--partitions=" + strconv.Itoa(harness.Partitions))
	flags := append(harness.DeskFlags(t), "--stuck-after=2h", "--kafka-brokers="+cluster.ClientAddresses())
	r := d.Serve("one", flags...)
	truth := d.Simulate("--events=3000", "--seed=3").Wait(t)
	harness.AwaitReady(t, r)
	page := openBoard(t, r, "")
	logIn(t, page, "of-kim")
	end := d.End()
	before := waitShown(t, page, "that it is current", func(s shown) bool { return isCurrent(s) && s.Position == end })
	require.Equal(t, truth.Live, before.Total)

	require.NoError(t, r.Kill())
	gone := waitShown(t, page, "that the server is gone", isNotCurrent)
	require.Contains(t, gone.Words, "no connection")
	require.Equal(t, before.Live, gone.Live, "the last numbers stay")
	require.NoError(t, r.Start())
	waitShown(t, page, "that it is current again", isCurrent)

	cluster.Proxies[0].Block(true)
	click(t, page, "#limits-button")
	setThreshold(t, page, "5m", "")
	old := waitShown(t, page, "that the numbers grow old", isNotCurrent)
	require.Regexp(t, `no recent response from Kafka · numbers from \d\d:\d\d:\d\d, \d+ (s|min) old`, old.Words)
	require.Equal(t, before.Live, old.Live)
	waitText(t, page, "limits-error", "Not saved: the service cannot save right now.")
	waitValue(t, page, thresholdLines, "2 h default, , Change")
	click(t, page, "#limits .close")
	require.NoError(t, page.Screenshot("not-current"))
	cluster.Proxies[0].Block(false)
	waitShown(t, page, "that it is current again", isCurrent)

	d.MustRun([]string{"rules", "set", "stuck-after", "CREATED=40m"})
	require.NoError(t, r.Kill())
	require.NoError(t, r.WipeDisk())
	cluster.Proxies[0].Block(true)
	r.SetFlags(append(flags, "--session-timeout=6s", "--allow-unsafe", "--stale-after=10s", "--max-staleness=12s")...)
	require.NoError(t, r.Start())
	harness.Eventually(t, "the replica listens", func() (string, bool) {
		_, err := r.Get(t.Context(), "/")
		return fmt.Sprint(err), err == nil
	})
	require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en"))
	t.Run("a tab that opens during a recovery is red", func(t *testing.T) {
		waitValue(t, page, texts("#state, #age"), "Not current|the service is recovering")
		require.True(t, isNotCurrent(readBoard(t, page)))
		require.NoError(t, page.Screenshot("recovering"))
	})
	t.Run("a replica that has not read the thresholds shows no defaults", func(t *testing.T) {
		code, problem := harness.RequestAs(t, r, "kim", http.MethodGet, "/v1/rules", "")
		require.Equal(t, []any{http.StatusServiceUnavailable, "/problems/recovering"}, []any{code, problem["type"]})
		waitValue(t, page, `["limits-button", "read-only"].map((id) => document.getElementById(id).hidden)`, "true,true")
	})
	cluster.Proxies[0].Block(false)
	waitShown(t, page, "that it has recovered", isCurrent)
	click(t, page, "#limits-button")
	waitValue(t, page, thresholdLines, "40 min, forever, Change, Reset to default")

	t.Run("a long outage keeps its reason", func(t *testing.T) {
		cluster.Proxies[0].Block(true)
		defer cluster.Proxies[0].Block(false)
		// The stream has ceased to send counts well before they are 20 seconds old.
		waitValue(t, page, `/([2-9]\d s|min.*) old/.test(document.getElementById("age").textContent)`, "true")
		require.Contains(t, readBoard(t, page).Words, "no recent response from Kafka")
	})
	require.Empty(t, page.Problems())
}

// The page is public, and the numbers are not: it asks for the token, once.
func TestTheBoardAsksForTheToken(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	file := filepath.Join(t.TempDir(), "tokens")
	require.NoError(t, os.WriteFile(file, []byte("first-token-of-the-desk\n"), 0o600))
	r := d.Serve("one", "--api-token-file="+file)
	harness.AwaitReady(t, r)
	page := openBoard(t, r, "")
	asks := func() (string, bool) {
		why, err := browser.Eval[string](page, `!document.getElementById("login").open ? "" : document.getElementById("login-why").textContent`)
		require.NoError(t, err)
		return why, why != ""
	}
	enter := func(token string) {
		_, err := browser.Eval[bool](page, `document.getElementById("token").focus() ?? true`)
		require.NoError(t, err)
		require.NoError(t, page.Type(token+"\r"))
	}

	harness.Eventually(t, "the board asks for a token", asks)
	enter("wrong")
	harness.Eventually(t, "the board says that it is wrong", func() (string, bool) {
		why, _ := asks()
		return why, strings.Contains(why, "invalid")
	})
	enter("first-token-of-the-desk")
	waitShown(t, page, "that it is current", isCurrent)

	require.NoError(t, os.WriteFile(file, []byte("second-token-of-the-desk\n"), 0o600))
	harness.Eventually(t, "the board asks again, after the token was taken back", asks)
	require.Equal(t, "not-current", readBoard(t, page).State)
	enter("second-token-of-the-desk")
	waitShown(t, page, "that it is current again", isCurrent)
	stored, err := browser.Eval[string](page, `JSON.stringify(localStorage) + document.cookie + location.href.replace(/^.*\//, "")`)
	require.NoError(t, err)
	require.Equal(t, "{}", stored, "the token is kept for the tab only, and never in the address")
}

// Ten hours of a response a second, with a clock of its own: past midnight,
// with a sleep of an hour, and no more memory in the end than after one hour.
func TestTenHoursOnTheBoard(t *testing.T) {
	d := harness.Install(t)
	r := d.Serve("one")
	harness.AwaitReady(t, r)
	page := openBoard(t, r, "?lang=en")
	waitShown(t, page, "that it is current", isCurrent)
	// A second board in the page of the first, which is stopped by going on
	// without its timers: what it draws is drawn over.
	_, err := browser.Eval[bool](page, `(async () => {
		const { Board } = await import("/board/board.js");
		window.clock = new Date(2026, 10, 30, 18, 0, 0).getTime();
		window.board = new Board(() => window.clock);
		board.statuses = (await (await fetch("/v1/statuses")).json()).statuses;
		board.connection.heard = window.clock;
		board.list.ask = async () => {}; // without timers, its list would grow old
		board.speak();
		window.n = 0;
		window.passMinute = () => {
			for (const end = window.clock + 60e3; window.clock < end;) {
				window.clock += 1000;
				n++;
				board.connection.heard = window.clock;
				const at = new Date(window.clock).toISOString();
				board.counts({live: 7 + n % 90, counts: {UNKNOWN: 0, CREATED: 3 + n % 50, ASSIGNED: 4 + n % 40}, closed: {DELIVERED: n, CANCELLED: 3},
					closed_window_seconds: 86400, as_of: {position: "0:" + n, event_time: at, lag_records: 0, staleness_seconds: 0.2, stale: false, replica: "one"}});
				board.connection.tick();
			}
			return true;
		};
		return true;
	})()`)
	require.NoError(t, err)
	// Each simulated second redraws the page. A script has a deadline that is meant for a hang, and
	// hours of them in one script would make it a limit on the speed of the machine.
	pass := func(hours float64) int64 {
		for range int(60 * hours) {
			_, err := browser.Eval[bool](page, "passMinute()")
			require.NoError(t, err)
		}
		heap, err := page.HeapBytes()
		require.NoError(t, err)
		return heap
	}
	// The page's own board goes on drawing beside it: what the second one says is read in the same script that
	// feeds it.
	words := func(prepare string) string {
		text, err := browser.Eval[string](page, prepare+`; board.show(); document.querySelector(".freshness").textContent.replace(/\s+/g, " ").trim()`)
		require.NoError(t, err)
		return text
	}

	first := pass(1)
	lastEventAt := func() string {
		text, err := browser.Eval[string](page, `board.show(); document.getElementById("last-event").title`)
		require.NoError(t, err)
		return text
	}
	require.Contains(t, words(""), "last event 0 s ago")
	require.Equal(t, "19:00:00", lastEventAt())
	pass(5.5) // midnight has passed
	require.Equal(t, "00:30:00", lastEventAt(), "an event of today, though the page was opened yesterday")
	require.Contains(t, words("clock += 3600e3; board.connection.tick()"), "Not current", "woken up after an hour")
	require.Contains(t, words(""), "last event 1 h ago")
	require.Contains(t, words("passMinute()"), "Current")
	last := pass(3.5)

	t.Logf("heap after one hour %d bytes, after ten %d", first, last)
	require.Less(t, last, first+first/4)
	points, err := browser.Eval[int](page, `board.numbers.series.get("CREATED").samples.length`)
	require.NoError(t, err)
	require.Equal(t, 180, points, "an hour, in steps of 20 seconds")
	still, err := browser.Eval[string](page, `(() => {
		for (let i = 0; i < 3; i++) {
			clock += 20_000;
			board.still({position: "0:1", event_time: null, lag_records: 0, staleness_seconds: 0.2, stale: false, replica: "one"});
		}
		return JSON.stringify(board.numbers.series.get("CREATED").change(20));
	})()`)
	require.NoError(t, err)
	require.JSONEq(t, `{"by":0,"seconds":20}`, still, "that nothing moves is known too")
	require.Empty(t, page.Problems())
}

// Over HTTP/1.1 a browser has six connections to a host: hidden pages keep none, or the seventh would wait for
// ever.
func TestAHiddenBoardKeepsNoConnection(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one")
	harness.AwaitReady(t, r)
	page := openBoard(t, r, "")
	for n := range 8 {
		require.NoError(t, page.Go(fmt.Sprintf("http://%s/?n=%d", r.HTTP, n)))
		waitShown(t, page, "that it is current", isCurrent)
	}
	clients := func(want float64) {
		harness.Eventually(t, fmt.Sprintf("%v clients of the stream", want), func() (string, bool) {
			samples, err := r.Metrics(t.Context())
			require.NoError(t, err)
			got := samples["deliverystat_stream_clients"]
			return fmt.Sprint(got), got == want
		})
	}
	clients(1)
	hide := func(hidden bool) {
		_, err := browser.Eval[bool](page, fmt.Sprintf(`Object.defineProperty(document, "hidden", {value: %v, configurable: true}) && document.dispatchEvent(new Event("visibilitychange"))`, hidden))
		require.NoError(t, err)
	}
	hide(true)
	clients(0)
	hide(false)
	clients(1)
	waitShown(t, page, "that it is current again", isCurrent)
	require.Empty(t, page.Problems())
}

// The page keeps the rules of axe-core in every language, colour and width, and
// can be used by keyboard. The pictures are for people.
func TestTheBoardIsAccessible(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one", "--dimensions=region", "--stuck-after=2s")
	harness.AwaitReady(t, r)
	d.Simulate("--events=30000", "--seed=3").Wait(t)
	page := openBoard(t, r, "")
	for _, width := range []struct {
		name          string
		width, height int64
		delivery      string // where it opens, seen from the list
	}{{"phone", 390, 844, "over"}, {"desk", 1440, 900, "beside"}, {"wide", 1920, 1080, "beside"}} {
		for _, readBoard := range []struct{ lang, theme string }{{"en", "light"}, {"ko", "dark"}} {
			name := strings.Join([]string{width.name, readBoard.lang, readBoard.theme}, "-")
			require.NoError(t, page.Size(width.width, width.height))
			require.NoError(t, page.Go("http://"+r.HTTP+"/?lang="+readBoard.lang+"&theme="+readBoard.theme))
			waitShown(t, page, "that it is current", func(s shown) bool { return isCurrent(s) && s.Total > 0 })
			harness.Eventually(t, "stuck deliveries", func() (string, bool) {
				n, err := browser.Eval[int](page, `document.querySelectorAll("#list tbody tr").length`)
				require.NoError(t, err)
				return strconv.Itoa(n), n > 0
			})
			_, err := browser.Eval[bool](page, `document.querySelector("#list td button").click() ?? true`)
			require.NoError(t, err)
			harness.Eventually(t, "a timeline", func() (string, bool) {
				n, err := browser.Eval[int](page, `document.querySelectorAll("#timeline li").length`)
				require.NoError(t, err)
				return strconv.Itoa(n), n > 0
			})

			broken, err := page.Axe()

			require.NoError(t, err)
			require.Empty(t, broken, name)
			wider, err := browser.Eval[bool](page, `document.documentElement.scrollWidth > innerWidth`)
			require.NoError(t, err)
			require.False(t, wider, "%s: nothing is wider than the window", name)
			waitValue(t, page, `(() => { const [delivery, list] = ["delivery", "list-card"].map((id) => document.getElementById(id).getBoundingClientRect());
				return delivery.width === innerWidth ? "over" : delivery.left >= list.right ? "beside" : "elsewhere"; })()`, width.delivery)
			require.NoError(t, page.Screenshot(name))
		}
	}
	// A wall shows whole lines, as many as fit, and nothing to be scrolled to.
	require.NoError(t, page.Size(1920, 1080))
	require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en&wall=1"))
	harness.Eventually(t, "a list on the wall", func() (string, bool) {
		lines, err := browser.Eval[[]int](page, `(() => {
			const rows = Array.from(document.querySelectorAll("#list tbody tr")), shown = rows.filter((r) => !r.hidden);
			const cut = shown.filter((r) => r.getBoundingClientRect().bottom > innerHeight);
			return [rows.length, shown.length, cut.length, document.documentElement.scrollHeight - innerHeight]; })()`)
		require.NoError(t, err)
		return fmt.Sprint(lines), lines[0] == 50 && lines[1] >= 8 && lines[1] < 50 && lines[2] == 0 && lines[3] == 0
	})
	broken, err := page.Axe()
	require.NoError(t, err)
	require.Empty(t, broken, "on the wall")
	require.NoError(t, page.Screenshot("wall"))

	// Slash goes to the search, and enter asks.
	require.NoError(t, page.Go("http://"+r.HTTP+"/?lang=en"))
	waitShown(t, page, "that it is current", isCurrent)
	require.NoError(t, page.Type("/"))
	require.NoError(t, page.Type("no-such-delivery\r"))
	harness.Eventually(t, "the answer", func() (string, bool) {
		text, err := browser.Eval[string](page, `document.getElementById("list-end").textContent`)
		require.NoError(t, err)
		return text, strings.HasPrefix(text, "No delivery has this")
	})
	var reached []string
	for range 150 {
		require.NoError(t, page.Type("\t"))
		id, err := browser.Eval[string](page, `document.activeElement.id || document.activeElement.tagName`)
		require.NoError(t, err)
		reached = append(reached, id)
	}
	for _, id := range []string{"SELECT", "find", "menu-button", "show-stuck", "csv", "BUTTON", "A"} {
		require.Contains(t, reached, id, "by tab")
	}
	require.Empty(t, page.Problems())
}

// What the page decides by, module by module.
func TestModulesOfTheBoard(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	r := d.Serve("one")
	harness.AwaitReady(t, r)
	page := openBoard(t, r, "")
	for name, tt := range map[string]struct{ expression, want string }{
		"events, however they are cut": {
			`const {Parser} = await import("/board/stream.js"); const p = new Parser();
			const text = "retry: 7\nevent: counts\nid: 0:1@x\ndata: {\"a\":1}\n\n: a comment\nevent: as_of\ndata:2\n\n";
			return Array.from(text).flatMap((c) => p.feed(c));`,
			`[{"type":"counts","data":"{\"a\":1}","id":"0:1@x","retry":7},{"type":"as_of","data":"2","id":null,"retry":null}]`,
		},
		"boards with one filter refresh together, after 5 to 10 seconds": {
			`const {untilRefresh} = await import("/board/refresh.js"); const waits = [];
			const settled = (now, filter) => {
				while (now < 60_000) { waits.push(untilRefresh(now, 10_000, filter)); now += waits.at(-1) + 40; }
				return now;
			};
			const times = (filterOf) => new Set([0, 1234, 4999, 5001, 7777, 9999].map((opened, i) => settled(opened, filterOf(i)))).size;
			return [times(() => "region=jeju"), times((i) => "region=r" + i), waits.every((ms) => ms > 5_000 && ms <= 10_000)];`,
			`[1,6,true]`,
		},
		"boards that open two seconds apart reach one time for their lists": {
			`const {Board} = await import("/board/board.js");
			const later = setTimeout;
			const fifthRefresh = (now) => new Promise((resolve) => {
				const b = new Board(() => now);
				let left = 5;
				b.list.look = () => {};
				window.setTimeout = (f, ms) => { now += ms; if (--left > 0) f(); else resolve(now); };
				b.repeat(b.list);
			});
			const apart = await fifthRefresh(2_000) - await fifthRefresh(0);
			window.setTimeout = later;
			return Math.abs(apart) % 10_000;`,
			`0`,
		},
		"pauses grow, to a bound": {`const {pause} = await import("/board/stream.js"); return [0, 1, 3, 4, 9].map((n) => pause(n, 1));`, `[500,1000,4000,8000,8000]`},
		"ages in words": {
			`const {Words} = await import("/board/words.js"); const [en, ko] = [new Words("en"), new Words("ko")];
			return [0.4, 9.9, 119.9, 120, 3599, 3600, 7500, 172800, 180000].map((s) => en.age(s)).concat(ko.age(7500), ko.age(3), en.age(-3));`,
			`["0 s","9 s","119 s","2 min","59 min","1 h","2 h 5 min","2 d","2 d 2 h","2시간 5분","3초","0 s"]`,
		},
		"spans in words":                         {`const {Words} = await import("/board/words.js"); const w = new Words("en"); return [86400, 129600, 216000, 259200, 1800, 90, 600].map((s) => w.span(s));`, `["1 d","36 h","2 d 12 h","3 d","30 min","90 s","10 min"]`},
		"both languages say as much":             {`const {Words} = await import("/board/words.js"); const keys = (l) => Object.keys(new Words(l).texts).sort().join(); return keys("en") === keys("ko") && keys("en").length > 100;`, `true`},
		"a number that is not known yet is no 0": {`const {Words} = await import("/board/words.js"); const w = new Words("en"); return [w.number(null), w.number(undefined), w.number(0), w.change(7), w.change(-7)];`, `["–","–","0","+7","−7"]`},
		"a history is bounded, and so is a change": {`const {Series} = await import("/board/series.js"); const s = new Series(5_000, 900_000);
			for (let t = 0; t <= 3600e3; t += 1000) s.add(t, t / 1000);
			return [s.samples.length, s.last, s.change(), s.change(60)];`, `[180,3600,{"by":891,"seconds":891},{"by":56,"seconds":56}]`},
		"a moment tells no change":           {`const {Series} = await import("/board/series.js"); const s = new Series(5_000); const none = s.change(); s.add(0, 1); s.add(9999, 2); return [none, s.change(), s.last];`, `[null,null,2]`},
		"a clock that goes back begins anew": {`const {Series} = await import("/board/series.js"); const s = new Series(); s.add(1e6, 1); s.add(2e6, 2); s.add(1e6, 5); return s.samples.length;`, `1`},
		"a line begins at 0, so that a quiet number is quiet": {`const {Series} = await import("/board/series.js");
			const line = (...values) => { const s = new Series(5_000); values.forEach((v, i) => s.add(5000 * i, v)); return s.lines.map((l) => l.points).join(); };
			return [line(5, 10, 0), line(100, 101), line(0, 0), line(7)];`, `["0.0,12.0 50.0,1.0 100.0,23.0","0.0,1.2 100.0,1.0","0.0,23.0 100.0,23.0",""]`},
		"what was before the page was opened": {`const {Series} = await import("/board/series.js"); const s = new Series(60_000, 600_000);
			s.add(300_000, 5); s.precede([60_000, 120_000, 300_500, 360_000].map((at) => ({at, value: at / 60_000}))); return s.samples.map((x) => x.value);`, `[1,2,5]`},
		"the rate of events leaves out a backlog, a restarted counter and a missing one": {
			`const {Rate} = await import("/board/rate.js"); const r = new Rate();
			const take = (s, events_read, stale) => { r.take(1000 * s, {events_read, stale}); return r.perMinute; };
			return [take(0, 10, true), take(10, 9000), take(40, 9060), take(100, 9075), take(110, 3), take(120), take(130)];`,
			`[null,null,120,15,null,null,null]`,
		},
		"the rate of events in the history": {
			`const {rateBetween} = await import("/board/rate.js");
			const points = [undefined, 100, 340, 5].map((events_read, i) => ({at: new Date(i * 120e3).toJSON(), events_read}));
			return points.map((p, i) => rateBetween(points[i - 1], p));`,
			`[null,null,120,null]`,
		},
		"a day begins in its zone, also if midnight is skipped or repeated": {
			`const {Zone} = await import("/board/zone.js");
			const start = (name, at, days) => new Date(new Zone(name).midnight(Date.parse(at), days)).toJSON().slice(5, 16);
			return [start("Asia/Kathmandu", "2024-01-01T18:15Z"), start("Europe/Berlin", "2024-04-01T10:00Z", 1),
				start("America/Santiago", "2024-09-08T15:00Z"), start("America/Havana", "2024-11-03T15:00Z")];`,
			`["01-01T18:15","03-30T23:00","09-08T04:00","11-03T04:00"]`,
		},
		"a zone that the browser lacks": {
			`const {Zone} = await import("/board/zone.js"); const zone = new Zone("Asia/Newer");
			return [zone.midnight(1e12) === new Zone().midnight(1e12),
				zone.label(1e12) === Intl.DateTimeFormat().resolvedOptions().timeZone];`,
			`[true,true]`,
		},
		"what is current": {
			`const {judge} = await import("/board/freshness.js");
			const seen = (staleness_seconds, stale = false) => ({at: 1000, asOf: {staleness_seconds, stale}});
			return [judge(null, 0, ""), judge(null, 0, "noConnection"), judge(seen(0.5), 2000, ""), judge(seen(0.5), 7500, ""), judge(seen(0.5), 7501, ""),
				judge(seen(0.5, true), 1000, ""), judge(seen(null), 1000, ""), judge(seen(0.5), 2000, "noAnswer"), judge(seen(0.5), 0, "")].map((j) => [j.state, j.age, j.why].join());`,
			`["waiting,,","notCurrent,,noConnection","current,1.5,","current,7,","notCurrent,7.001,old","notCurrent,0.5,old","notCurrent,,unproved","notCurrent,1.5,noAnswer","current,0.5,"]`,
		},
		"a silent connection is given up, whatever went wrong before": {
			`const {Board} = await import("/board/board.js"); let now = 0; const b = new Board(() => now), c = b.connection;
			c.abort = new AbortController(); c.heard = 0; b.head.trouble = "noConnection";
			return [8000, 8001].map((at) => { now = at; c.tick(); return [c.abort.signal.aborted, b.head.trouble]; });`,
			`[[false,"noConnection"],[true,"noAnswer"]]`,
		},
		"each connection learns the statuses anew": {
			`const {Board} = await import("/board/board.js"); const b = new Board(); b.take = () => b.connection.reconnect();
			return new Promise((resolve) => {
				let learned = 0;
				b.learn = async () => { b.statuses = [{name: "A", labels: {}}]; if (++learned === 3) { b.connection.leave(); resolve(learned); } };
				b.connection.follow();
			});`,
			`3`,
		},
		"a list that gets no answer grows old, whatever the counts do": {
			`const {Board} = await import("/board/board.js"); let now = 0; const b = new Board(() => now);
			const as_of = {position: "0:1", event_time: null, lag_records: 0, staleness_seconds: 0.5, stale: false};
			b.statuses = [{name: "A", terminal: false, labels: {}, stuck_after_seconds: 60}];
			b.numbers.take({counts: {A: 0}, live: 0, closed: {}, as_of});
			b.get = async (path) => {
				if (now > 0) throw new Error("gone");
				if (path === "v1/deliveries/D-1") return {delivery_id: "D-1", status: "A", since: 0, timeline: [], stays: [], dimensions: {}, as_of};
				return {deliveries: [], total: 0, stuck: {A: 0}, as_of};
			};
			b.address.choices.set("delivery", "D-1");
			const said = [];
			for (now of [0, 19_500, 19_501]) {
				await Promise.all([b.list.look(), b.delivery.look()]);
				said.push([b.asOf(as_of), ...Array.from(document.querySelectorAll("[data-outdated]"), (e) => e.textContent.slice(0, 11))].join());
			}
			return said;`,
			`["current,,,,,","current,,,,,","current,Not current,,,Not current,Not current"]`,
		},
		"ages are by the clock of the server": {
			`const {Board} = await import("/board/board.js");
			return Promise.all([0, 3600e3, -3600e3].map(async (off) => {
				const b = new Board(() => Date.now() + off), since = new Date(Date.now() - 300e3), as_of = {position: "0:1"};
				b.get = async () => ({deliveries: [{delivery_id: "D-1", status: "CREATED", since, dimensions: {}, stuck_after_seconds: 60}], total: 1, stuck: {}, groups: [], points: [], you: {}, as_of});
				await b.learn();
				await b.list.look();
				return Math.abs(b.list.rows[0].seconds - 300) < 5;
			}));`,
			`[true,true,true]`,
		},
		"a question for what was chosen": {
			`const {question} = await import("/board/deliveries.js"); const q = (more) => question({filter: {region: "a b"}, status: null, find: null, whose: null, stuck: false, order: "since", ...more}, 50);
			return [q({stuck: true, order: "excess"}), q({status: "A", whose: ""}), q({find: "0&1", whose: "kim", order: "id"})];`,
			`["v1/deliveries?region=a+b&stuck=true&order=excess&limit=50","v1/deliveries?region=a+b&status=A&taken_by=&order=since&limit=50",` +
				`"v1/deliveries?region=a+b&search=0%261&owner=kim&order=id&limit=50"]`,
		},
		"why numbers are old": {
			`const {whyOld} = await import("/board/freshness.js"); const why = (asOf, now = 1000) => whyOld({at: 0, asOf}, now);
			return [why({lag_records: 0}), why({lag_records: null}), why({lag_records: 9}), why({sources: [{state: "not_found"}]}), why({lag_records: 9}, 7001)];`,
			`["noKafka","noKafka","lagging","sourceTrouble","noAnswer"]`,
		},
		"a warning is legible at each instant while the header turns red and back": {
			`const pairs = new Set(), {classList} = document.body, before = classList.value;
			const look = () => pairs.add(getComputedStyle(document.getElementById("meanings")).color + " on " + getComputedStyle(document.querySelector("header")).backgroundColor);
			document.documentElement.dataset.theme = "light"; document.getElementById("warnings").hidden = false;
			for (const state of ["doubtful", "not-current", "doubtful"]) {
				classList.value = state;
				look();
				for (const at of [50, 250, 350, 1000]) { for (const a of document.getAnimations()) a.currentTime = at; look(); }
			}
			classList.value = before;
			return [...pairs];`,
			`["rgb(31, 22, 0) on rgb(255, 201, 77)","rgb(255, 255, 255) on rgb(179, 38, 30)"]`,
		},
		"reasons in words": {
			`const {reasons} = await import("/board/reasons.js"), {Words} = await import("/board/words.js"); const t = (minutes) => new Date(minutes * 60_000).toISOString();
			const all = [{promise: "at_risk", promised_by: t(4)}, {promise: "at_risk", promised_by: t(-0.5)}, {promise: "overdue", promised_by: t(-37), stuck_at: t(-12)},
				{stuck_at: t(-60), silent_at: t(-60), last_event_at: t(-2880)}, {promised_by: t(60), stuck_at: t(1)}, {closed: true, promised_by: t(-5)}];
			return [...all.map((d) => [d, "en"]), [all[2], "ko"]].map(([d, language]) => reasons({since: t(-42), ...d}, new Words(language), 0).join());`,
			`["due in 4 min","overdue 1 min","overdue 37 min,stuck 12 min","no scan for 2 d","","","37분 지연,12분 정체"]`,
		},
		"a held list keeps its rows, and adds only its continuation": {
			`const {Lineup} = await import("/board/lineup.js"); const l = new Lineup();
			const take = (ids, total, hold = true, snoozed = "") => {
				l.take({deliveries: Array.from(ids, (id) => ({delivery_id: id, taken: {until: id === snoozed}})), total}, hold);
				return [l.entries.map((e) => e.absent ? "-" : e.delivery.delivery_id).join(""), l.waiting.join("")].join();
			};
			return [take("abc", 9), take("xac", 9), take("xadef", 9), take("xadefg", 9), take("ayghf", 9, true, "f"), take("ba", 2, false), take("abz", 3)];`,
			`["abc,","a-c,x","a--def,x","a--defg,x","a----fgh,y","ba,","ba,z"]`,
		},
		"deliveries that push the end off the page are new": {
			`const {Lineup} = await import("/board/lineup.js"); const l = new Lineup();
			for (const [ids, total] of [["abcd", 9], ["awxy", 14]]) l.take({deliveries: Array.from(ids, (id) => ({delivery_id: id})), total}, true);
			return [l.ids.join(""), l.waiting.join(""), l.moreWaiting];`,
			`["abcd","wxy",true]`,
		},
		"the time over a threshold is not that of a silence": {
			`const {reasons} = await import("/board/reasons.js"); const at = (hours) => new Date(hours * 3600_000).toISOString(), w = {text: (name, {age}) => name + " " + age, minutes: (s) => Math.round(s / 3600)};
			return [1, 5.5].map((silent) => reasons({since: at(0), last_event_at: at(0), stuck_after_seconds: 5 * 3600, silent_at: at(silent), stuck_at: at(Math.min(5, silent))}, w, 7 * 3600_000).join());`,
			`["silentFor 7","stuckFor 2,silentFor 7"]`,
		},
		"a change of the last hour names its span": {
			`const {Board} = await import("/board/board.js"); let now; const b = new Board(() => now);
			for (now of [0, 3540_000]) b.numbers.take({counts: {A: now ? 7 : 100}, live: 0, closed: {}, as_of: {position: "0:1"}});
			return b.numbers.tile("A", 7).querySelector(".moved").textContent;`,
			`"−93 in 1 h"`,
		},
		"stuck and overdue have the change of the last hour": {
			`const {Board} = await import("/board/board.js"); const {numbers} = new Board(() => 3540_000);
			numbers.precede([{at: new Date(0), counts: {}, live: 50, position: "0:1", stuck_total: 20, promises: {overdue: 9}}]);
			numbers.takeProblems("stuck", 32); numbers.takeProblems("overdue", 4);
			return ["stuck-change", "overdue-change"].map((id) => document.getElementById(id).textContent);`,
			`["+12 in 1 h","−5 in 1 h"]`,
		},
		"a status without a label gets one from its name": {
			`const {Board} = await import("/board/board.js"); const b = new Board(); b.statuses = [{name: "OUT", labels: {en: "Out for delivery"}}];
			return ["COURIER_FOUND", "DONE", "OUT", "배달_중"].map((name) => b.label(name));`,
			`["Courier found","Done","Out for delivery","배달 중"]`,
		},
		"text stays text in a spreadsheet": {
			`const {cell, csv} = await import("/board/csv.js");
			return [["D-20261224-000046", "000123", "=1+1", "-5", "+82 10", "@x", "1-2", "1E5", "Mar-1", "true", " a", "서울", "a \"b\", c", "called; again", "a\nb", "", undefined, 7, new Date(2026, 11, 24, 9, 5), "=" + "9".repeat(300)].map(cell).map((c) => c.slice(0, 20)),
				csv([["서울", 1], ["b"]])];`,
			`[["D-20261224-000046","\"=\"\"000123\"\"\"","\"=\"\"=1+1\"\"\"","\"=\"\"-5\"\"\"","\"=\"\"+82 10\"\"\"","\"=\"\"@x\"\"\"","\"=\"\"1-2\"\"\"","\"=\"\"1E5\"\"\"","\"=\"\"Mar-1\"\"\"",` +
				`"\"=\"\"true\"\"\"","\"=\"\" a\"\"\"","서울","\"a \"\"b\"\", c\"","\"called; again\"","a b","","","7","2026-12-24 09:05:00","'=999999999999999999"],"` + "\ufeff" + `서울,1\r\nb\r\n"]`,
		},
		"an alarm rings once, until the number was back for a minute": {
			`const {next} = await import("/board/alarm.js"); let state = {ringing: false, since: 0};
			return [[0, 5], [1, 6], [2, 7], [3, 5], [4, 6], [5, 5], [64, 5], [65, 6]].map(([at, stuck]) => (state = next(state, stuck, 5, 1000 * at)).rings);`,
			`[false,true,false,false,false,false,false,true]`,
		},
		"keys of a keyboard that writes Hangul": {
			`const {letter} = await import("/board/keys.js");
			return [{key: "ㅅ", code: "KeyT"}, {key: "T", code: "KeyT"}, {key: "?", code: "Slash"}, {key: "Process", code: "KeyJ"}, {key: "Enter", code: "Enter"}].map(letter);`,
			`["t","t","?","j","Enter"]`,
		},
		"the limits in force, defaults among them": {
			`const {limits} = await import("/board/rules.js"); const s = (name, terminal = false) => ({name, terminal});
			const set = [{status: "A", where: {region: "jeju"}, after_seconds: 60}, {status: "B", where: {}, after_seconds: null}];
			return limits({stuck_after: set, defaults: [{status: "A", after_seconds: 30}, {status: "B", after_seconds: 40}]}, [s("A"), s("B"), s("C"), s("X", true)])
				.map((l) => [l.status, Object.values(l.where).join(), l.after_seconds, l.set]);`,
			`[["A","",30,false],["A","jeju",60,true],["B","",null,true],["C","",null,false]]`,
		},
		"a limit with an end covers another, in any letter case": {
			`const {limits} = await import("/board/rules.js"); const l = (where, after_seconds, until) => ({status: "A", where, after_seconds, until});
			return limits({stuck_after: [l({region: "jeju"}, 1), l({}, 2, "21:00"), l({region: "Jeju"}, 3, "22:00")], defaults: [l({}, 4)]}, [{name: "A"}])
				.map((l) => [l.after_seconds, l.from]);`,
			`[[2,null],[4,"21:00"],[3,null],[1,"22:00"]]`,
		},
		"the rate of events outlasts a change of filter": {
			`const {Board} = await import("/board/board.js"); let now; const {numbers} = new Board(() => now);
			for (now of [0, 6000]) numbers.take({counts: {}, live: 0, closed: {}, as_of: {events_read: 1 + now / 100}});
			numbers.forget();
			return numbers.rate.perMinute;`,
			`600`,
		},
		"the chart and the tiles have a gap for an outage": {
			`const {Board} = await import("/board/board.js"); let now; const b = new Board(() => now);
			for (now of [0, 60_000, 540_000, 600_000]) b.numbers.take({counts: {A: 4}, live: 4, closed: {}, as_of: {position: "0:1"}});
			b.numbers.show(); b.past.show();
			return Array.from(document.querySelectorAll("#chart polyline.today, #live polyline"), (l) => l.getAttribute("points"));`,
			`["0,0.0 144,0.0","1296,0.0 1440,0.0","0.0,1.0 10.0,1.0","90.0,1.0 100.0,1.0"]`,
		},
		"five minutes are a gap in a history, but not in that of the demo": {
			`const {Board} = await import("/board/board.js");
			return ["0:7", "0:0"].map((position) => { const {numbers} = new Board();
				numbers.precede([0, 1, 6, 7].map((minute) => ({at: new Date(minute * 60_000), counts: {A: 1}, live: 1, position})));
				return numbers.of("A").lines.length; });`,
			`[2,1]`,
		},
		"a day has gaps where nobody answered, and no zeros": {
			`const {pieces, valueAt, polyline} = await import("/board/days.js"); const p = (minute, live) => ({at: new Date(minute * 60_000), live});
			const found = pieces([p(0, 1), p(5, 2), p(30, 3)], 0, 300_000);
			return [found, [4, 9, 15, 28].map((m) => valueAt(found, m)), polyline(found[0], 4)];`,
			`[[[[0,1],[5,2]],[[30,3]]],[2,2,null,3],"0,75.0 5,50.0"]`,
		},
		"a scale ends at a round number": {`const {top} = await import("/board/days.js"); return [0, 4, 5, 11, 99, 100, 101, 1043].map(top);`, `[4,4,5,15,100,100,150,1500]`},
		"plural forms": {
			`const {Words} = await import("/board/words.js"); return [1, 2, 1000].map((n) => new Words("en").count("behind", n)).concat(new Words("ko").count("behind", 1));`,
			`["1 record behind","2 records behind","1,000 records behind","1건 밀림"]`,
		},
		"times that the service reads again": {`const {Words} = await import("/board/words.js"); const w = new Words("en"), at = (...t) => new Date(2026, 11, ...t).getTime();
			return [w.typed(at(24, 22, 5), at(24, 21, 0)), w.typed(at(25, 1, 0), at(24, 21, 0)), w.typed(at(27, 1, 0), at(24, 21, 0)), w.span(5430)];`, `["22:05","01:00","2026-12-27 01:00","5430 s"]`},
		"a partial timeline says so": {`const {Board} = await import("/board/board.js"); const b = new Board(); b.address.choices.set("delivery", "D");
			return [true, undefined].map((stays_partial) => { b.delivery.found = {status: "A", dimensions: {}, timeline: [], stays: [], stays_partial}; b.delivery.show();
				return document.getElementById("timeline-partial").hidden; });`, `[false,true]`},
		"the service decides when a delivery is stuck": {`const {row} = await import("/board/deliveries.js"); const t = (s) => new Date(s * 1000).toISOString();
			return [{stuck_at: t(61)}, {stuck_at: null}, {stuck_at: t(50), silent_at: t(50)}, {stuck_at: t(30), silent_at: t(70)}]
				.map((d) => row({since: t(0), last_event_at: t(20), stuck_after_seconds: 30, ...d}, 60_000)).map((r) => [r.over, r.silence]);`, `[[false,null],[false,null],[true,40],[true,null]]`},
		"a correction stays with its own entry of the timeline": {
			`const {legs} = await import("/board/timeline.js"); const t = (minute) => new Date(minute * 60_000).toISOString();
			const mark = (kind, minute) => ({kind, as_of: t(minute)});
			const of = (stays, status, first, last, correction, current) => legs({
				correction: current && correction, stays: stays.map(([status, minute]) => ({status, since: t(minute)})),
				timeline: [{status, first: t(first), last: t(last), correction}],
			}, 0).map((leg) => leg.status + leg.at / 60_000 + (leg.correction ? "*" : "")).join(" ");
			return [
				of([["OUT", 0], ["FAILED", 5]], "FAILED", 5, 5, mark("close", 44), true),
				of([["OUT", 0], ["FAILED", 5]], "FAILED", 5, 9, mark("close", 44)),
				of([["OUT", 0], ["FAILED", 5], ["OUT", 7], ["FAILED", 9]], "FAILED", 5, 9, mark("close", 44)),
				of([["FAILED", 0], ["OUT", 2], ["DONE", 9]], "FAILED", 0, 5, mark("close", 44)),
				of([["FAILED", 0], ["OUT", 2], ["FAILED", 6], ["OUT", 7], ["FAILED", 9]], "FAILED", 0, 9, mark("close", 6)),
				of([["OUT", 0], ["MISSED", 5], ["OUT", 9]], "OUT", 0, 9, mark("reconcile", 1)),
				of([["OUT", 0]], "FAILED", 5, 5, mark("close", 44)),
			];`,
			`["OUT0 FAILED5*","OUT0 FAILED5*","OUT0 FAILED5* OUT7 FAILED9","FAILED0 OUT2 FAILED5* DONE9","FAILED0 OUT2 FAILED6* OUT7 FAILED9","OUT0* MISSED5 OUT9","OUT0 FAILED5*"]`,
		},
		"a link needs its values, and is a web address": {
			`const {link} = await import("/board/deliveries.js");
			return ["https://a.example/{delivery_id}", "https://a.example/{order_id}", "javascript:{delivery_id}", ""].map((url) => link(url, {delivery_id: "a/b#", order_id: ""}));`,
			`["https://a.example/a%2Fb%23",null,null,null]`,
		},
		"yesterday's total names the time that it covers": {
			`const {recorded} = await import("/board/yesterday.js"); const hours = (h) => new Date(h * 3600e3).toISOString();
			const p = (at, since) => ({at: hours(at), closed_since: hours(since), closed: {A: at}});
			const days = {usual: [p(23.5, -0.5), p(23.9, 0)], long: [p(23.9, 0), p(24.9, 1)], short: [p(22.9, -1)], gap: [p(22.5, -1.5)], shortWindow: [p(23.9, 22)], none: []};
			return Object.values(days).map((points) => recorded(points, 0)).map((r) => r && [r.closed.A, r.from / 3600e3, r.to / 3600e3]);`,
			`[[23.9,null,23.9],[23.9,null,23.9],[22.9,-1,22.9],[22.5,-1.5,22.5],null,null]`,
		},
		"yesterday's total keeps its warning": {`const {recorded} = await import("/board/yesterday.js"); const at = new Date(0).toISOString();
			return [[{type: "events_refused"}], undefined].map((warnings) => recorded([{at, closed_since: at, closed: {}, warnings}], 0).doubtful);`, `[true,false]`},
		"a closing between two requests is not counted for yesterday": {`const {Board} = await import("/board/board.js"); const b = new Board(), counts = [5, 106, 6, 106, 6];
			b.get = async () => ({closed: {A: counts.shift()}, as_of: {position: "0:1"}});
			return b.yesterday.counted(0, 1);`, `{"closed":{"A":100}}`},
		"without promises, an hour has few requests and no card": {`const {Board} = await import("/board/board.js");
			let now = 0; const b = new Board(() => now), requests = [];
			b.statuses = [{name: "A"}]; b.get = async (path) => { requests.push(path); return {}; };
			for (; now < 3600e3; now += b.promises.every) await b.promises.look();
			return [requests.length, ...new Set(requests), b.promises.used];`, `[12,"v1/statuses",false]`},
		"only what differs is touched": {`const {make, put} = await import("/board/dom.js");
			const list = make("ul", {}, make("li", {class: "x"}, "one"), make("li", {}, "two"), "rest"), [first, second] = list.children;
			put(list, make("li", {id: "y"}, "one"), make("p", {}, "two"));
			return [list.outerHTML, list.children[0] === first, list.children[1] === second];`, `["<ul><li id=\"y\">one</li><p>two</p></ul>",true,false]`},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := browser.Eval[string](page, "(async () => JSON.stringify(await (async () => { "+tt.expression+" })()))()")
			require.NoError(t, err)
			require.Equal(t, tt.want, got)
		})
	}
}
