package kafkaapi

import "net"

// DialFunc lets a function be the dialer of a Sarama client.
type DialFunc func(network, address string) (net.Conn, error)

// Dial implements proxy.Dialer.
func (f DialFunc) Dial(network, address string) (net.Conn, error) { return f(network, address) }
