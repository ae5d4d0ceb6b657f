package process

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"syscall"
)

// The ports lie below the kernel's ephemeral range. Otherwise a client that retries the port of a stopped
// server could be assigned that very port, and block it or connect to itself.
const (
	firstPort = 20000
	lastPort  = 30000
)

// claimOffset is the distance from a port down to the UDP port that reserves it. The two differ, because a KDC also listens on UDP.
const claimOffset = 10000

// claims keeps the reserving sockets open until the process ends. It is global, because ports are machine-wide.
var claims sync.Map

// FreePorts returns n loopback ports that nothing listens on now. No other call returns or probes them
// while this process runs, also in another process, so a server can start late or restart on its port.
func FreePorts(n int) ([]int, error) {
	ports := make([]int, 0, n)
	for range 1000 {
		if len(ports) == n {
			return ports, nil
		}
		if port := firstPort + rand.IntN(lastPort-firstPort); claim(port) && !listening(port) {
			ports = append(ports, port)
		}
	}
	return nil, errors.New("finding free ports: all of the tried ones are taken")
}

func claim(port int) bool {
	socket, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port - claimOffset})
	if err != nil {
		return false
	}
	claims.Store(port, socket)
	return true
}

func listening(port int) bool {
	// A child process holds a copy of each descriptor between fork and exec, so a closed listener could still block the port.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port)) //nolint:noctx // returns at once
	return err != nil || l.Close() != nil
}
