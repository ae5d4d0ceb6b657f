package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
)

// profiled is a system that serves pprof profiles.
type profiled interface {
	Process() *process.Process
	GetAdmin(ctx context.Context, path string) (replica.Response, error)
}

// startProfile starts to profile a system that is about to start, if profiles are requested and supported.
// finish waits for them.
func (s *stage) startProfile(ctx context.Context, of system) (finish func() error) {
	r, ok := of.(profiled)
	if !ok {
		return func() error { return nil }
	}
	return s.startProfileAs(ctx, r, strconv.Itoa(s.runs))
}

// startProfileAs is startProfile for files whose names begin with run.
func (s *stage) startProfileAs(ctx context.Context, r profiled, run string) (finish func() error) {
	if s.profiles == "" {
		return func() error { return nil }
	}
	done := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
		defer cancel()
		tick := time.NewTicker(pollInterval)
		defer tick.Stop()
		for {
			err := s.saveProfile(ctx, r, run, "cpu", fmt.Sprintf("profile?seconds=%d", s.profileSeconds))
			if err == nil || ctx.Err() != nil {
				done <- err
				return
			}
			<-tick.C // it does not listen yet
		}
	}()
	return func() error {
		return errors.Join(s.saveProfile(ctx, r, run, "heap", "heap"), s.saveProfile(ctx, r, run, "allocs", "allocs"), <-done)
	}
}

// saveProfile writes one profile to a file.
func (s *stage) saveProfile(ctx context.Context, r profiled, run, name, path string) error {
	a, err := r.GetAdmin(ctx, "/debug/pprof/"+path)
	if err != nil {
		return fmt.Errorf("taking a %s profile: %w", name, err)
	}
	if a.Status != http.StatusOK {
		return fmt.Errorf("taking a %s profile: %d %s", name, a.Status, a.Body)
	}
	if err := os.MkdirAll(s.profiles, 0o750); err != nil {
		return fmt.Errorf("making the folder of profiles: %w", err)
	}
	if err := os.WriteFile(filepath.Join(s.profiles, fmt.Sprintf("%s-%s.pprof", run, name)), a.Body, 0o600); err != nil {
		return fmt.Errorf("writing a profile: %w", err)
	}
	return nil
}
