package clitest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/processors/simulator"
)

// Tally is the part of the counts that closing a delivery may or may not change.
type Tally struct{ Live, Delivered, Cancelled, Abandoned int }

// atEndOfInput returns the query for counts that reflect every record now in the input. A lag of 0 does not prove
// that, because the lag refers to the end offsets that the replica has last requested.
func (s *Served) atEndOfInput(t *testing.T) string {
	t.Helper()
	client := kafkatest.ClientOf(t, s.Address)
	partitions, err := client.Partitions(s.input())
	require.NoError(t, err)
	var ends []string
	for _, p := range partitions {
		log := kafka.Log{Client: client, Topic: s.input(), Partition: p}
		_, end, err := log.VisibleBounds(t.Context(), 0)
		require.NoError(t, err)
		ends = append(ends, fmt.Sprintf("%d:%d", p, end))
	}
	return "min_position=" + strings.Join(ends, ",")
}

// AwaitTally waits until the counts are current and as given, and returns their event time.
func (s *Served) AwaitTally(t *testing.T, want Tally) (eventTime string) {
	t.Helper()
	query := s.atEndOfInput(t)
	Eventually(t, fmt.Sprintf("the counts are %+v", want), func() (string, bool) {
		var counts struct {
			Live   int
			Closed map[string]int
			AsOf   struct {
				EventTime string `json:"event_time"`
				Lag       int    `json:"lag_records"`
				Stale     bool
			} `json:"as_of"`
		}
		code, body := s.AsCloser(t, "GET", "counts?"+query, "")
		if code != http.StatusOK {
			return body, false
		}
		require.NoError(t, json.Unmarshal([]byte(body), &counts))
		got := Tally{counts.Live, counts.Closed["DELIVERED"], counts.Closed["CANCELLED"], counts.Closed["ABANDONED"]}
		eventTime = counts.AsOf.EventTime
		return body, got == want && counts.AsOf.Lag == 0 && !counts.AsOf.Stale
	})
	return eventTime
}

// NonZero returns the live and closed counts of the first response, without waiting.
func (s *Served) NonZero(t *testing.T) map[string]int {
	t.Helper()
	var response struct{ Counts, Closed map[string]int }
	_, body := Get(t, "http://"+s.HTTP+"/v1/counts")
	require.NoError(t, json.Unmarshal([]byte(body), &response))
	all := map[string]int{}
	for _, counts := range []map[string]int{response.Counts, response.Closed} {
		for status, n := range counts {
			if n != 0 {
				all[status] = n
			}
		}
	}
	return all
}

// AwaitCounts waits until NonZero returns want.
func (s *Served) AwaitCounts(t *testing.T, want map[string]int) {
	t.Helper()
	Eventually(t, fmt.Sprint("the counts are ", want), func() (string, bool) {
		got := fmt.Sprint(s.NonZero(t))
		return got, got == fmt.Sprint(want)
	})
}

// Counts is a part of the response of /v1/counts.
type Counts struct {
	Counts map[string]int `json:"counts"`
	Live   int            `json:"live"`
	Closed map[string]int `json:"closed"`
	AsOf   struct {
		LagRecords int64 `json:"lag_records"`
	} `json:"as_of"`
}

// RequireTruth waits until a replica that reflects everything says what truth
// does.
func RequireTruth(t *testing.T, http string, truth simulator.Truth) {
	t.Helper()
	Eventually(t, "the counts are the truth", func() (string, bool) {
		code, body := Get(t, "http://"+http+"/v1/counts")
		var c Counts
		if code != 200 || json.Unmarshal([]byte(body), &c) != nil {
			return body, false
		}
		return fmt.Sprintf("%s, want %+v", body, truth), c.AsOf.LagRecords == 0 && c.Live == truth.Live &&
			fmt.Sprint(c.Counts) == fmt.Sprint(truth.Counts) && fmt.Sprint(c.Closed) == fmt.Sprint(truth.Closed)
	})
}

// ReadTruth reads the file that simulate --truth has written.
func ReadTruth(t *testing.T, path string) simulator.Truth {
	t.Helper()
	b, err := os.ReadFile(path)
	require.NoError(t, err)
	var truth simulator.Truth
	require.NoError(t, json.Unmarshal(b, &truth))
	return truth
}
