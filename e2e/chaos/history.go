package chaos

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// Sent is a produced record of the input.
type Sent struct {
	Partition int32
	Offset    int64
	Value     string
	At        time.Time // when it was acknowledged, or its transaction committed
}

// Response is the counts that a reader received.
type Response struct {
	Replica      string
	At           time.Time
	Next         []int64 // the position that it names; -1 where it names none
	Live, Closed map[string]int64
	Sum          int64 // what the response says is the sum of Live
	Lag          int64
	From         string // where it was read: counts, gauges
}

// List is the total of live deliveries in one status that a reader received.
type List struct {
	Replica string
	At      time.Time
	Next    []int64 // the position that it names
	Status  string
	Total   int64
}

// Phase is the time during which one fault was active.
type Phase struct {
	Name     string
	From, To time.Time
}

// History is what writers and readers saw. Its methods are safe for concurrent use.
type History struct {
	mu         sync.Mutex
	Sent       []Sent
	Aborted    []Sent // records of aborted transactions, which must stay invisible
	Responses  []Response
	Lists      []List
	Rejections int      // responses that the replica is not ready
	Unexpected []string // responses that are neither counts nor rejections
	Phases     []Phase
	checked    int // responses that CheckNew has seen
}

// AddSent records acknowledged records.
func (h *History) AddSent(sent ...Sent) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.Sent = append(h.Sent, sent...)
}

// AddAborted records the records of an aborted transaction.
func (h *History) AddAborted(back ...Sent) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.Aborted = append(h.Aborted, back...)
}

// AddResponse records a response.
func (h *History) AddResponse(a Response) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.Responses = append(h.Responses, a)
}

// AddList records a list.
func (h *History) AddList(l List) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.Lists = append(h.Lists, l)
}

// AddRejection counts a response that a replica is not ready.
func (h *History) AddRejection() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.Rejections++
}

// AddUnexpected records a response that no client could interpret.
func (h *History) AddUnexpected(response string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.Unexpected = append(h.Unexpected, response)
}

// Positions returns how many different positions were served since from.
func (h *History) Positions(from time.Time) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	seen := map[string]bool{}
	for _, a := range slices.Backward(h.Responses) {
		if a.At.Before(from) {
			break
		}
		seen[fmt.Sprint(a.Next)] = true
	}
	return len(seen)
}

// During runs f as a phase.
func (h *History) During(name string, f func()) {
	phase := Phase{Name: name, From: time.Now()}
	f()
	phase.To = time.Now()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.Phases = append(h.Phases, phase)
}

// takeUnchecked returns the responses since its last call, up to the first one beyond the position end.
func (h *History) takeUnchecked(end []int64) []Response {
	h.mu.Lock()
	defer h.mu.Unlock()
	first := h.checked
	for h.checked < len(h.Responses) && !isBeyond(h.Responses[h.checked].Next, end) {
		h.checked++
	}
	return h.Responses[first:h.checked]
}

func isBeyond(position, end []int64) bool {
	for p := range end {
		if position[p] > end[p] {
			return true
		}
	}
	return false
}
