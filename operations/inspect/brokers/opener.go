package brokers

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"deliverystat/kafka"
)

// dialTimeout outlasts a resolver that waits five seconds for its first name server.
const dialTimeout = 6500 * time.Millisecond

// opener opens the connections of a [Cluster].
type opener struct {
	bootstrap    []string
	bootstrapped atomic.Bool // a bootstrap broker has responded
	// timedOut has the errors of dials by address. Sarama tries each bootstrap address twice, which helps after a reset,
	// but would double the wait for a wrong address.
	timedOut sync.Map
}

// until returns a dialer that ends with ctx, because stopping must not wait for a broker that does not respond.
func (o *opener) until(ctx context.Context) kafka.DialFunc {
	return func(network, address string) (net.Conn, error) {
		if err, known := o.timedOut.Load(address); known && !o.bootstrapped.Load() {
			return nil, err.(error)
		}
		conn, err := (&net.Dialer{Timeout: dialTimeout, KeepAlive: 30 * time.Second}).DialContext(ctx, network, address)
		if ctx.Err() != nil { // the address is not at fault
			return conn, err
		}
		if failure, ok := errors.AsType[net.Error](err); ok && failure.Timeout() {
			o.timedOut.Store(address, err)
		}
		return conn, nameAdvertised(err, address, o.bootstrap)
	}
}
