//go:build e2e

package service_test

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

var benchDesk = flag.Bool("bench-desk", false, "run the benchmark of batches and notes")

// This benchmark is a test because it needs the harness. It asserts the results, and only reports the times.
func TestTheTimesOfBatchesAndNotes(t *testing.T) {
	if !*benchDesk {
		t.Skip("the flag -bench-desk runs this benchmark")
	}
	const size, deliveries = 500, 20_000
	d := harness.Install(t)
	r := d.Serve("one", harness.DeskFlags(t)...)
	harness.AwaitReady(t, r)
	var events []kafka.Record
	for i := range deliveries {
		events = append(events, d.RecordWith(fmt.Sprintf("D-%05d", i), "CREATED", -5))
	}
	d.Produce(events...)
	harness.Eventually(t, "all deliveries are listed", func() (string, bool) {
		_, list := harness.RequestAs(t, r, "kim", http.MethodGet, "/v1/deliveries?limit=1", "")
		return fmt.Sprint(list["total"]), list["total"] == float64(deliveries)
	})

	times := map[string][]time.Duration{}
	timed := func(name, method, path, body string) string {
		request, err := http.NewRequestWithContext(t.Context(), method, "http://"+r.HTTP+"/v1/"+path, strings.NewReader(body))
		require.NoError(t, err)
		request.Header.Set("Authorization", "Bearer of-kim")
		began := time.Now()
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		text, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		times[name] = append(times[name], time.Since(began))
		return string(text)
	}
	batches := 0
	batch := func(name, action string, first int) string {
		var ids []string
		for i := range size {
			ids = append(ids, fmt.Sprintf(`{"delivery_id":"D-%05d"}`, first+i))
		}
		batches++
		return timed(name, http.MethodPut, fmt.Sprint("batches/", batches), `{"action":"`+action+`","note":"the courier is sick","deliveries":[`+strings.Join(ids, ",")+`]}`)
	}
	report := func(state string, names ...string) {
		for _, name := range names {
			slices.Sort(times[name])
			t.Logf("%s: %s: median %v", state, name, times[name][len(times[name])/2].Round(100*time.Microsecond))
		}
		clear(times)
	}
	notes := 0
	for _, each := range []int{0, 3, 99} {
		for ; notes < each; notes++ {
			batch("", "claim", 0)
		}
		for range 7 {
			require.Equal(t, size, strings.Count(batch("batch of 500", "claim", 0), `"note_id"`))
			require.Equal(t, size, strings.Count(timed("undo", http.MethodDelete, fmt.Sprint("batches/", batches), ""), `"undone"`))
			require.Equal(t, 50*each, strings.Count(timed("list of 50", http.MethodGet, "deliveries?limit=50", ""), `"note_id"`))
			require.Equal(t, size*each, strings.Count(timed("list of 500", http.MethodGet, "deliveries?limit=500", ""), `"note_id"`))
			require.Contains(t, timed("one claim", http.MethodPut, "deliveries/D-19999/taken", fmt.Sprintf(`{"until":"%dm"}`, batches)), `"by":"kim"`)
		}
		report(fmt.Sprint(each, " notes on each of 500 deliveries"), "batch of 500", "undo", "one claim", "list of 50", "list of 500")
	}

	// A release adds its note too, and is not limited by the number of claims.
	for first := size; !strings.Contains(batch("", "release", first), "note_refused"); {
		first = size + first%(deliveries-size)
	}
	for range 7 {
		require.Contains(t, timed("a refused note", http.MethodPut, "deliveries/D-19999/notes/1", `{"note":"`+strings.Repeat("x", 500)+`"}`), "notes-full")
	}
	report("all space is in use", "a refused note")
}
