package kafka

import (
	"context"
	"net"
	"time"

	"github.com/IBM/sarama"
)

// closingDialer is a dialer whose connections are closed a second after ctx is done.
type closingDialer struct {
	ctx context.Context //nolint:containedctx // the lifetime of the connections: Sarama passes none to its dialers
	to  interface {
		Dial(network, address string) (net.Conn, error)
	}
}

// CloseAfter makes the connections of the clients of s close soon after ctx is done. Sarama
// cannot cancel a JoinGroup request, to which the broker responds only when all members
// have rejoined: a shutdown would wait for them.
func CloseAfter(ctx context.Context, s *sarama.Config) {
	d := &closingDialer{ctx: ctx, to: &net.Dialer{Timeout: s.Net.DialTimeout, KeepAlive: s.Net.KeepAlive}}
	if s.Net.Proxy.Enable {
		d.to = s.Net.Proxy.Dialer
	}
	s.Net.Proxy.Enable, s.Net.Proxy.Dialer = true, d
}

// Dial implements proxy.Dialer.
func (d *closingDialer) Dial(network, address string) (net.Conn, error) {
	c, err := d.to.Dial(network, address)
	if _, datagrams := c.(net.PacketConn); err != nil || datagrams { // Sarama's resolver dials through this too, and needs that interface
		return c, err
	}
	stop := context.AfterFunc(d.ctx, func() {
		time.AfterFunc(time.Second, func() { _ = c.Close() }) // its users get an error
	})
	return &closingConn{c, stop}, nil
}

type closingConn struct {
	net.Conn
	stop func() bool
}

func (c *closingConn) Close() error {
	c.stop()
	return c.Conn.Close()
}
