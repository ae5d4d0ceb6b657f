package kafka

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"github.com/IBM/sarama"
)

// DialFunc lets a function be the dialer of a Sarama client.
type DialFunc func(network, address string) (net.Conn, error)

// Dial implements proxy.Dialer.
func (f DialFunc) Dial(network, address string) (net.Conn, error) { return f(network, address) }

// Dialer is a dialer of Sarama that adds TLS itself. Sarama's own TLS keeps one configuration for the life of a
// client, so a client could never trust a renewed CA.
type Dialer struct {
	// Open opens a connection without TLS.
	Open DialFunc
	// TLS creates the configuration of one connection. It is nil if Sarama's settings decide on TLS.
	TLS func() *tls.Config
	// Hosts is shared by the clients of a process. It may be nil.
	Hosts *Hosts

	config *sarama.Config // has the timeouts, which callers may change after Install
}

// DialerOf returns the dialer of a configuration. Change its fields, and call [Dialer.Install].
func DialerOf(s *sarama.Config) Dialer {
	if !s.Net.Proxy.Enable {
		return Dialer{Open: func(network, address string) (net.Conn, error) {
			timeout := DialerOf(s).Hosts.timeout(s.Net.DialTimeout)
			return (&net.Dialer{Timeout: timeout, KeepAlive: s.Net.KeepAlive}).Dial(network, address)
		}}
	}
	if installed, ok := s.Net.Proxy.Dialer.(Dialer); ok {
		return installed
	}
	return Dialer{Open: s.Net.Proxy.Dialer.Dial}
}

// Install makes the clients of a configuration use the dialer.
func (d Dialer) Install(s *sarama.Config) {
	d.config = s
	s.Net.Proxy.Enable, s.Net.Proxy.Dialer = true, d
}

// UsesTLS reports whether the clients of a configuration connect with TLS.
func UsesTLS(s *sarama.Config) bool { return s.Net.TLS.Enable || DialerOf(s).TLS != nil }

// Dial implements proxy.Dialer, with which Sarama connects to brokers.
func (d Dialer) Dial(network, address string) (net.Conn, error) {
	plain, err := d.Hosts.dial(d.Open, network, address)
	if err != nil || d.TLS == nil {
		return plain, err
	}
	secure, err := d.handshake(plain, address)
	if err != nil {
		_ = plain.Close() // err is the one to report
		return nil, err
	}
	return secure, nil
}

// DialContext implements proxy.ContextDialer, which Sarama uses only for DNS queries. Those have no TLS.
func (d Dialer) DialContext(_ context.Context, network, address string) (net.Conn, error) {
	return d.Open(network, address)
}

// handshake does not wait for the first write, because Sarama sets no read deadline for that unless it adds TLS itself.
func (d Dialer) handshake(plain net.Conn, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	config := d.TLS()
	config.ServerName = host
	secure := tls.Client(plain, config)
	if err := secure.SetDeadline(time.Now().Add(d.config.Net.ReadTimeout)); err != nil {
		return nil, err
	}
	if err := secure.HandshakeContext(context.Background()); err != nil { // Sarama passes no context
		return nil, err
	}
	return secure, secure.SetDeadline(time.Time{})
}
