package chaos

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// Truth returns the expected counts when next[p] is the next offset of each partition p. Zero counts may be
// omitted.
type Truth func(next []int64) (live, closed map[string]int)

// Summary describes the responses during one fault.
type Summary struct {
	Phase     string
	Duration  time.Duration
	Responses int
	Behind    int           // responses with lag
	Positions int           // different ones
	Sent      int           // records acknowledged
	Wait      time.Duration // maximum time until any replica reflected one of them
}

// Report is what [Check] finds.
type Report struct {
	Wrong     []string // wrong responses, and lost or invented records; at most 20
	Phases    []Summary
	Responses int
	Gauges    int // responses that were read from gauges
	Positions int
	Lists     int
}

const maxWrong = 20

func (r *Report) wrong(format string, args ...any) {
	if len(r.Wrong) < maxWrong {
		r.Wrong = append(r.Wrong, fmt.Sprintf(format, args...))
	}
}

// Check verifies a history. log holds the values of the input by partition and offset, as read_committed
// consumers see them.
func Check(h *History, truth Truth, log []map[int64]string) *Report {
	h.mu.Lock()
	defer h.mu.Unlock()
	r := &Report{}
	for _, odd := range h.Unexpected {
		r.wrong("unexpected response: %s", odd)
	}
	r.checkInput(h, log)
	responses := slices.Clone(h.Responses)
	slices.SortStableFunc(responses, func(a, b Response) int { return a.At.Compare(b.At) })
	r.checkResponses(responses, truth)
	r.checkMonotonic(responses)
	r.checkLists(h.Lists, truth)
	r.summarize(h, responses)
	return r
}

// CheckNew returns what is wrong with the responses since its last call, so that a schedule can end early. truth
// knows the input up to the position end. A response beyond end is left to a later call, or to [Check].
func CheckNew(h *History, truth Truth, end []int64) (wrong []string) {
	r := &Report{}
	r.checkResponses(h.takeUnchecked(end), truth)
	return r.Wrong
}

// checkInput checks that acknowledged records are in the log, and that aborted ones are invisible.
func (r *Report) checkInput(h *History, log []map[int64]string) {
	for _, s := range h.Sent {
		if got, ok := log[s.Partition][s.Offset]; !ok || got != s.Value {
			r.wrong("partition %d offset %d was acknowledged as %.80q and reads %.80q", s.Partition, s.Offset, s.Value, got)
		}
	}
	for _, s := range h.Aborted {
		if got, ok := log[s.Partition][s.Offset]; ok {
			r.wrong("partition %d offset %d was aborted and reads %.80q", s.Partition, s.Offset, got)
		}
	}
}

func (r *Report) checkResponses(responses []Response, truth Truth) {
	seen := map[string]bool{}
	for _, a := range responses {
		r.Responses++
		if a.From == fromGauges {
			r.Gauges++
		}
		seen[fmt.Sprint(a.Next)] = true
		live, closed := truth(a.Next)
		if want := wide(live); !maps.Equal(want, nonZero(a.Live)) {
			r.wrong("%s of replica %s at %v: live %v, want %v", a.From, a.Replica, a.Next, nonZero(a.Live), want)
		}
		if want := wide(closed); !maps.Equal(want, nonZero(a.Closed)) {
			r.wrong("%s of replica %s at %v: closed %v, want %v", a.From, a.Replica, a.Next, nonZero(a.Closed), want)
		}
		var sum int64
		for _, n := range a.Live {
			sum += n
		}
		if a.Sum != sum {
			r.wrong("%s of replica %s at %v: says %d are live, the statuses add up to %d", a.From, a.Replica, a.Next, a.Sum, sum)
		}
	}
	r.Positions = len(seen)
}

// checkLists applies the checks of checkResponses and checkMonotonic to lists. A replica may serve lists and
// counts at different positions.
func (r *Report) checkLists(lists []List, truth Truth) {
	r.Lists = len(lists)
	responses := make([]Response, 0, len(lists))
	for _, l := range lists {
		if live, _ := truth(l.Next); int64(live[l.Status]) != l.Total {
			r.wrong("list of replica %s at %v: %d are %s, want %d", l.Replica, l.Next, l.Total, l.Status, live[l.Status])
		}
		responses = append(responses, Response{Replica: l.Replica, At: l.At, Next: l.Next})
	}
	slices.SortStableFunc(responses, func(a, b Response) int { return a.At.Compare(b.At) })
	r.checkMonotonic(responses)
}

// checkMonotonic checks that a replica's position never decreases, not even after a restart on an empty disk.
func (r *Report) checkMonotonic(responses []Response) {
	last := map[string][]int64{}
	for _, a := range responses {
		before := last[a.Replica]
		for p := range before {
			if a.Next[p] < before[p] {
				r.wrong("replica %s went back from %v to %v", a.Replica, before, a.Next)
				break
			}
		}
		last[a.Replica] = a.Next
	}
}

func (r *Report) summarize(h *History, responses []Response) {
	waits := waits(h.Sent, responses)
	for _, phase := range h.Phases {
		s := Summary{Phase: phase.Name, Duration: phase.To.Sub(phase.From)}
		within := func(at time.Time) bool { return !at.Before(phase.From) && at.Before(phase.To) }
		positions := map[string]bool{}
		for _, a := range responses {
			if !within(a.At) {
				continue
			}
			s.Responses++
			positions[fmt.Sprint(a.Next)] = true
			if a.Lag > 0 {
				s.Behind++
			}
		}
		s.Positions = len(positions)
		for i, sent := range h.Sent {
			if within(sent.At) {
				s.Sent++
				s.Wait = max(s.Wait, waits[i])
			}
		}
		r.Phases = append(r.Phases, s)
	}
}

// waits returns for each record how long it took from its acknowledgement to
// the first response of any replica that reflects it.
func waits(sent []Sent, responses []Response) []time.Duration {
	byPartition := map[int32][]int{}
	for i, s := range sent {
		byPartition[s.Partition] = append(byPartition[s.Partition], i)
	}
	out := make([]time.Duration, len(sent))
	for p, indices := range byPartition {
		slices.SortFunc(indices, func(a, b int) int { return cmp.Compare(sent[a].Offset, sent[b].Offset) })
		next := 0 // the first of indices that no response has reflected yet
		for _, a := range responses {
			for ; next < len(indices) && sent[indices[next]].Offset < a.Next[p]; next++ {
				out[indices[next]] = max(0, a.At.Sub(sent[indices[next]].At))
			}
		}
	}
	return out
}

func wide(counts map[string]int) map[string]int64 {
	out := map[string]int64{}
	for status, n := range counts {
		if n != 0 {
			out[status] = int64(n)
		}
	}
	return out
}

func nonZero(counts map[string]int64) map[string]int64 {
	out := maps.Clone(counts)
	maps.DeleteFunc(out, func(_ string, n int64) bool { return n == 0 })
	return out
}

// Where responses are read.
const (
	fromCounts = "counts"
	fromGauges = "gauges"
)
