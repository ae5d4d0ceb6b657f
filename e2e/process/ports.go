package process

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// The ports lie below the kernel's ephemeral range. Otherwise a client that retries the port of a stopped
// server could be assigned that very port, and block it or connect to itself.
const (
	firstPort = 20000
	lastPort  = 30000
)

// given are the ports that FreePorts has returned, which may not be in use yet. It is global, because ports
// are machine-wide.
var given sync.Map

// FreePorts returns n loopback ports that nothing listens on now, and that no other
// call returns.
func FreePorts(n int) ([]int, error) {
	held := make([]net.Listener, 0, n)
	defer func() {
		for _, l := range held {
			_ = l.Close()
		}
	}()
	ports := make([]int, 0, n)
	for range 1000 {
		if len(ports) == n {
			return ports, nil
		}
		port := firstPort + rand.IntN(lastPort-firstPort)
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port)) //nolint:noctx // returns at once
		if err != nil {
			continue
		}
		held = append(held, l)
		if _, taken := given.LoadOrStore(port, true); !taken {
			ports = append(ports, port)
		}
	}
	return nil, errors.New("finding free ports: all of the tried ones are taken")
}
