package brokers

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"syscall"

	"github.com/IBM/sarama"
)

// AdvertisedError is a failed connection to an address that the cluster has named, and that the user has not.
type AdvertisedError struct {
	Address string
	Err     error
}

// Error implements error.
func (e *AdvertisedError) Error() string {
	return fmt.Sprintf("the bootstrap address works, but the advertised address %s does not: %v; "+
		"if that broker is running, correct its advertised.listeners, "+
		"or set --kafka-brokers to a listener that is meant for this network", e.Address, e.Err)
}

// Unwrap returns the error of the connection.
func (e *AdvertisedError) Unwrap() error { return e.Err }

// nameAdvertised returns the error of a connection, as an *AdvertisedError unless address is a bootstrap address.
func nameAdvertised(err error, address string, bootstrap []string) error {
	if err == nil || slices.Contains(bootstrap, address) || errors.As(err, new(*AdvertisedError)) {
		return err
	}
	return &AdvertisedError{Address: address, Err: err}
}

// reachAdvertised returns an error if no broker accepts a connection at its advertised address. Opening a connection
// needs no ACL.
func reachAdvertised(client sarama.Client, bootstrap []string) error {
	controller, err := client.Controller() // first, because the admin client needs this connection anyway
	if err != nil {
		return err
	}
	connected, err := controller.Connected()
	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) { // one reset does not make an address wrong
		_ = controller.Open(client.Config())
		connected, err = controller.Connected()
	}
	if connected {
		return nil
	}
	others := slices.DeleteFunc(client.Brokers(), func(b *sarama.Broker) bool { return b.ID() == controller.ID() })
	for _, broker := range others {
		_ = broker.Open(client.Config()) // does not block, so the timeouts overlap; Connected waits for the result
	}
	for _, broker := range others {
		if connected, _ := broker.Connected(); connected {
			return nil
		}
	}
	return nameAdvertised(cmp.Or(err, sarama.ErrNotConnected), controller.Addr(), bootstrap)
}
