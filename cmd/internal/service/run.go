package service

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"deliverystat/cmd/internal/config"
)

// component is something that runs until its context ends.
type component struct {
	name   string
	cancel context.CancelFunc
	done   chan struct{} // closed when it has ended
	err    error         // valid once done is closed
}

// start runs f as a component. The component does not end with ctx, since components
// are stopped in order. fail is called at once if it ends with an error.
func start(ctx context.Context, name string, fail func(), f func(context.Context) error) *component {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	p := &component{name: name, cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		if p.err = f(ctx); p.err != nil {
			fail()
		}
	}()
	return p
}

var errStopTimeout = errors.New("not done")

// stop ends the component and returns the error that it ended with. It waits no longer
// than timeout.
func (p *component) stop(timeout time.Duration) error {
	p.cancel()
	select {
	case <-p.done:
		return p.err
	case <-time.After(timeout):
		return fmt.Errorf("stopping %s: %w after %v", p.name, errStopTimeout, timeout)
	}
}

// Run serves until ctx ends, and then shuts down gracefully. It must be called once.
func (s *Service) Run(ctx context.Context) error {
	defer func() { _ = s.stateLock.Close() }() // releases the lock
	defer s.unlockInstance()
	s.log.Info("starting", "instance", s.o.Name(), "roles", s.o.Roles, "settings", s.o.Given,
		"http_address", s.HTTPAddress(), "admin_address", s.AdminAddress())
	s.logAddresses()
	ctx, fail := context.WithCancel(ctx)
	defer fail()
	defer s.followIssuer(ctx)()
	p := components{
		admin: start(ctx, "admin server", fail, serve(s.adminServer, s.adminListener, adminGrace)),
		stores: start(ctx, "state stores", fail, func(ctx context.Context) error {
			<-ctx.Done()
			return s.stores.Close()
		}),
	}
	if s.httpServer != nil {
		p.api = start(ctx, "api", fail, serve(s.httpServer, s.httpListener, apiGrace))
	}
	partitions, err := s.prepare(ctx)
	if err == nil {
		err = s.startComponents(ctx, &p, partitions, fail)
	}
	if err == nil {
		s.started.Store(true)
		s.logWhenReady(ctx)
		<-ctx.Done()
	} else if ctx.Err() != nil {
		err = nil // stopped while it waited for Kafka
	}
	return errors.Join(err, s.stop(&p))
}

type components struct {
	admin, stores  *component
	api            *component // nil without the role counts
	views, working []*component
}

func (s *Service) startComponents(ctx context.Context, p *components, partitions int32, fail func()) error {
	if dropped, err := dropObsoleteStores(s.o.StateDir, s.topics.DeliveryTable, s.topics.Endings, s.topics.CountsTable); err != nil {
		s.log.Warn("failed to delete obsolete state stores", "err", err)
	} else if len(dropped) > 0 {
		s.log.Info("deleted obsolete state stores", "folders", dropped)
	}
	p.views = append(p.views, start(ctx, "views", fail, s.views.Run))
	if s.desk != nil {
		p.views = append(p.views, start(ctx, "desk", fail, s.desk.Run))
	}
	if s.o.Has(config.RoleProcessors) {
		if err := s.prepareProcessors(partitions); err != nil {
			return err
		}
	}
	s.startHistory(ctx, p, fail)
	if s.notifier != nil {
		p.views = append(p.views, start(ctx, "notifier", fail, func(ctx context.Context) error {
			s.notifier.Run(ctx, s.createTopics)
			return nil
		}))
	}
	p.views = append(p.views, start(ctx, "warning logger", fail, s.logWarnings))
	if s.o.Has(config.RoleProcessors) {
		p.views = append(p.views, start(ctx, "rollout", fail, s.followRollout))
	}
	if s.forwarding != nil {
		p.views = append(p.views, start(ctx, "ACL check", fail, s.followForwardingAccess))
	}
	if s.unusedTable {
		p.views = append(p.views, start(ctx, "settings guard", fail, func(ctx context.Context) error {
			return s.guardUnusedTable(ctx, partitions)
		}))
	}
	for group, runtime := range s.allGroups() {
		p.working = append(p.working, start(ctx, "processor "+group, fail, func(ctx context.Context) error {
			if err := runtime.Run(ctx); err != nil {
				return s.explain(group, err)
			}
			return nil
		}))
	}
	return nil
}

// stop ends all components in order. Each has its own timeout, so that one that hangs is reported and
// the others still stop cleanly.
func (s *Service) stop(p *components) error {
	began := time.Now()
	s.draining.Store(true)
	s.log.Info("stopping")
	if s.started.Load() && s.o.DrainDelay > 0 {
		<-time.After(s.o.DrainDelay)
	}
	due := time.Now().Add(apiGrace + margin)
	withUnusedTime := func(grace time.Duration) time.Duration {
		due = due.Add(grace)
		return max(grace, time.Until(due).Round(time.Millisecond))
	}
	var errs []error
	if p.api != nil {
		s.api.Drain()
		errs = append(errs, p.api.stop(apiGrace+margin))
	}
	errs = append(errs, stopAll(p.working, withUnusedTime(processorGrace))...)
	for _, err := range stopAll(p.views, min(withUnusedTime(viewGrace), maxViewGrace)) {
		if errors.Is(err, errStopTimeout) { // they commit nothing, so a slow broker is no reason to fail
			s.log.Warn("consumer shutdown timed out", "err", err)
		} else {
			errs = append(errs, err)
		}
	}
	if err := p.stores.stop(withUnusedTime(diskGrace)); err != nil { // unflushed rows are restored from Kafka
		s.log.Warn("failed to close the state stores", "err", err)
	}
	errs = append(errs, p.admin.stop(adminGrace+margin))
	err := errors.Join(errs...)
	s.log.Info("stopped", "duration", time.Since(began).Round(time.Millisecond))
	return err
}

// stopAll ends components concurrently.
func stopAll(all []*component, timeout time.Duration) []error {
	errs := make([]error, len(all))
	var wg sync.WaitGroup
	for i, p := range all {
		wg.Go(func() { errs[i] = p.stop(timeout) })
	}
	wg.Wait()
	return errs
}

// serve returns a component that serves HTTP. On shutdown, requests in flight get grace to finish
// before their connections are closed.
func serve(server *http.Server, listener net.Listener, grace time.Duration) func(context.Context) error {
	return func(ctx context.Context) error {
		shutdown := sync.OnceFunc(func() {
			bounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), grace)
			defer cancel()
			if server.Shutdown(bounded) != nil {
				_ = server.Close() // closes the remaining connections
			}
		})
		defer context.AfterFunc(ctx, shutdown)()
		var err error
		if server.TLSConfig != nil {
			err = server.ServeTLS(listener, "", "")
		} else {
			err = server.Serve(listener)
		}
		if ctx.Err() != nil {
			shutdown() // waits for the call that ctx has started
			return nil
		}
		go shutdown() // the error must not wait for requests in flight
		return fmt.Errorf("serving HTTP on %s: %w", server.Addr, err)
	}
}
