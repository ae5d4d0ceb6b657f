package kafka

import (
	"context"
	"net"
	"time"

	"github.com/IBM/sarama"
)

// CloseAfter makes the connections of the clients of s close a delay after ctx is done. Sarama cannot cancel a request.
func CloseAfter(ctx context.Context, s *sarama.Config, delay time.Duration) {
	dialer := DialerOf(s)
	open := dialer.Open
	dialer.Open = func(network, address string) (net.Conn, error) {
		c, err := open(network, address)
		if _, datagrams := c.(net.PacketConn); err != nil || datagrams { // Sarama's resolver dials through this too, and needs that interface
			return c, err
		}
		stop := context.AfterFunc(ctx, func() {
			time.AfterFunc(delay, func() { _ = c.Close() }) // its users get an error
		})
		return &closingConn{c, stop}, nil
	}
	dialer.Install(s)
}

type closingConn struct {
	net.Conn
	stop func() bool
}

func (c *closingConn) Close() error {
	c.stop()
	return c.Conn.Close()
}

// CloseAtShutdown makes the connections of the clients of s close a second after ctx is done. Sarama
// cannot cancel a JoinGroup request, to which the broker responds only when all members
// have rejoined: a shutdown would wait for them.
func CloseAtShutdown(ctx context.Context, s *sarama.Config) { CloseAfter(ctx, s, time.Second) }
