package kafka

import (
	"errors"
	"log/slog"
	"net"
	"sync"
	"time"
)

const (
	// usualHeadStart outlasts the retransmission of one lost packet, after a second.
	usualHeadStart = 2 * time.Second
	// deadHeadStart is that of a host that has lost its last race. A start opens dozens of clients.
	deadHeadStart = 50 * time.Millisecond
	// longestDial is the dial timeout of a plain client.
	longestDial = 10 * time.Second
)

var errOvertaken = errors.New("the host does not respond, although another bootstrap broker does")

// Hosts is what the clients of a process have learned about connecting to their cluster. It is safe for concurrent use.
//
// Each Sarama client begins with a random bootstrap address, and a host that is switched off costs it a whole dial timeout.
// A short timeout would lock out a slow network. So a dial of a bootstrap address gets a head start, and then fails as soon as
// another bootstrap host accepts a connection. A host that turns out to be only slow gets a longer head start.
type Hosts struct {
	logger    *slog.Logger
	bootstrap map[string]*host // by address; the map is immutable

	mu      sync.Mutex    // also guards the fields of each host
	slowest time.Duration // of all successful dials
}

type host struct {
	headStart time.Duration
	failure   error // of the last dial
	failedAt  time.Time
	logged    bool // since the last successful dial
}

// NewHosts returns the Hosts of the bootstrap addresses. logger gets a warning about each address that fails while another works.
func NewHosts(bootstrap []string, logger *slog.Logger) *Hosts {
	h := &Hosts{logger: logger, bootstrap: map[string]*host{}}
	for _, address := range bootstrap {
		h.bootstrap[address] = &host{headStart: usualHeadStart}
	}
	return h
}

// timeout extends a short dial timeout if the cluster has proved to need more. h may be nil.
func (h *Hosts) timeout(configured time.Duration) time.Duration {
	if h == nil {
		return configured
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return max(configured, min(2*h.slowest, longestDial))
}

// dial connects to a broker with open. h may be nil.
func (h *Hosts) dial(open DialFunc, network, address string) (net.Conn, error) {
	if h == nil {
		return open(network, address)
	}
	attempt := func(address string) dialed {
		began := time.Now()
		conn, err := open(network, address)
		h.record(address, time.Since(began), err)
		return dialed{conn, err}
	}
	if h.bootstrap[address] == nil {
		result := attempt(address)
		return result.conn, result.err
	}
	return h.race(attempt, network, address)
}

type dialed struct {
	conn net.Conn
	err  error
}

// discard closes the connection, and reports whether there was one.
func (d dialed) discard() bool {
	if d.err == nil {
		_ = d.conn.Close() // nothing was sent
	}
	return d.err == nil
}

// race dials a bootstrap address. It cannot return the connection of a rival, because the address may also be that of a
// partition's leader. Its goroutines end by themselves, at the dial timeout.
func (h *Hosts) race(attempt func(address string) dialed, network, address string) (net.Conn, error) {
	own, overtaken := make(chan dialed, 1), make(chan struct{}, len(h.bootstrap))
	go func() { own <- attempt(address) }()
	rivals := time.AfterFunc(h.headStart(address), func() {
		for other := range h.bootstrap {
			go func() {
				if other != address && attempt(other).discard() {
					overtaken <- struct{}{}
				}
			}()
		}
	})
	defer rivals.Stop()
	select {
	case result := <-own:
		return result.conn, result.err
	case <-overtaken:
		go func() { (<-own).discard() }()
		h.recordOvertaken(address)
		return nil, &net.OpError{Op: "dial", Net: network + " " + address, Err: errOvertaken}
	}
}

func (h *Hosts) headStart(address string) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.bootstrap[address].headStart
}

func (h *Hosts) recordOvertaken(address string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.bootstrap[address].headStart = deadHeadStart
	h.logOnce(address, errOvertaken)
}

// record notes the result of a dial. A failure is logged once another dial has succeeded: if none does, the caller reports that.
func (h *Hosts) record(address string, took time.Duration, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if err == nil {
		h.slowest = max(h.slowest, took)
	}
	own := h.bootstrap[address]
	if own == nil {
		return
	}
	if err != nil {
		own.failure, own.failedAt = err, time.Now()
		return
	}
	*own = host{headStart: max(usualHeadStart, 2*took)}
	for other, state := range h.bootstrap {
		if time.Since(state.failedAt) < longestDial {
			h.logOnce(other, state.failure)
		}
	}
}

// logOnce requires h.mu.
func (h *Hosts) logOnce(address string, err error) {
	if state := h.bootstrap[address]; !state.logged {
		state.logged = true
		h.logger.Warn("failed to connect to a bootstrap broker; using the others", "address", address, "err", err)
	}
}
