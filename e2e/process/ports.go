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
		port := firstPort + rand.IntN(lastPort-firstPort)
		if err := claim(port); err == nil {
			ports = append(ports, port)
		} else if !errors.Is(err, syscall.EADDRINUSE) {
			return nil, fmt.Errorf("finding free ports: %w", err)
		}
	}
	return nil, errors.New("finding free ports: all of the tried ones are taken")
}

// claim reserves a port before it probes the port, because a probe blocks a server that is just starting there.
func claim(port int) error {
	socket, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port - claimOffset})
	if err != nil {
		return err
	}
	claims.Store(port, socket)
	probe, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port})
	if err != nil {
		return err
	}
	return probe.Close()
}
