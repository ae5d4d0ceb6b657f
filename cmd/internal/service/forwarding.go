package service

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"deliverystat/internal/backoff"
	"deliverystat/kafka"
	"deliverystat/model"
	"deliverystat/operations/inspect/acl"
	"deliverystat/processors/topics"
	"deliverystat/views"
)

// accessInterval is how often the ACL for forwarding is checked. If it is revoked, a commit with a forwarded event fails
// until the next check.
const accessInterval = 5 * time.Second

// forwarding implements processors.Forwarding.
type forwarding struct {
	counts   *views.Counts
	tooSmall string // the obstacle in the settings of the input, or ""

	denied         atomic.Pointer[string] // the obstacle in the ACLs, or nil
	sampledWrapped atomic.Bool            // the input had such keys before the first start
}

// Obstacle implements processors.Forwarding.
func (f *forwarding) Obstacle() string {
	if denied := f.denied.Load(); denied != nil {
		return *denied
	}
	return f.tooSmall
}

// WrappedKeys implements processors.Forwarding.
func (f *forwarding) WrappedKeys() bool {
	return f.sampledWrapped.Load() || slices.ContainsFunc(f.counts.Partitions(), func(p model.PartitionCounts) bool { return p.WrappedKeys })
}

// prepareForwarding decides whether the processors forward the events that have the wrong key or partition.
func (s *Service) prepareForwarding(client sarama.Client, input topics.Topic) error {
	if !s.topics.OwnsInput() {
		return nil
	}
	s.forwarding = &forwarding{counts: s.views.Counts}
	if setting := topics.TooSmallForBatches(input); setting != "" {
		s.forwarding.tooSmall = "topic " + s.topics.Events + " has " + setting
		s.log.Warn("events with another key or partition are rejected instead of forwarded", "finding", s.forwarding.tooSmall)
	}
	return s.checkForwardingAccess(client) // logDisabledFeatures names a missing ACL
}

// forwards reports whether events with the wrong key or partition are forwarded now.
func (s *Service) forwards() bool { return s.forwarding != nil && s.forwarding.Obstacle() == "" }

func (s *Service) checkForwardingAccess(client sarama.Client) error {
	permission := acl.Forwarding(s.topics)
	err := acl.Check(client, []acl.Permission{permission})
	if errors.As(err, new(*acl.MissingError)) {
		s.forwarding.denied.Store(new("the processors lack the ACL " + permission.String()))
		return nil
	}
	if err == nil {
		s.forwarding.denied.Store(nil)
	}
	return err
}

// followForwardingAccess lets a change of the ACL take effect without a restart, until ctx ends.
func (s *Service) followForwardingAccess(ctx context.Context) error {
	var client sarama.Client
	defer func() {
		if client != nil {
			_ = client.Close() // it only reads
		}
	}()
	for backoff.Pause(ctx, accessInterval) == nil {
		var err error
		if client == nil {
			client, err = kafka.Connect(s.o.Client.Brokers, s.o.Client.Until(ctx).Sarama(), s.topics.Events)
		}
		before := s.forwarding.Obstacle()
		if err == nil {
			err = s.checkForwardingAccess(client)
		}
		switch now := s.forwarding.Obstacle(); {
		case err != nil: // the processors report trouble with the brokers
			s.log.Debug("failed to check the ACL for forwarding", "err", err)
		case now == before:
		case now == "":
			s.log.Info("events with another key or partition are forwarded from now on")
		default:
			s.log.Warn("events with another key or partition are rejected instead of forwarded", "finding", now)
		}
	}
	return nil
}
