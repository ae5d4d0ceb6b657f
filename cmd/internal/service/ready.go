package service

import (
	"context"
	"net"
	"time"

	"deliverystat/internal/backoff"
)

// logWhenReady returns when it has logged that the replica is ready, or when ctx ends.
func (s *Service) logWhenReady(ctx context.Context) {
	for !s.Ready() {
		if backoff.Pause(ctx, 200*time.Millisecond) != nil {
			return
		}
	}
	log := s.log
	if s.httpServer != nil {
		log = log.With("board", s.boardURL())
	}
	log.Info("ready")
}

// boardURL returns the public address of the board, or else the address for a browser on this machine.
func (s *Service) boardURL() string {
	if s.o.APIPublicOrigin != "" {
		return s.o.APIPublicOrigin + "/"
	}
	scheme := "http"
	if s.o.HTTPTLSCertFile != "" {
		scheme = "https"
	}
	host, port, _ := net.SplitHostPort(s.HTTPAddress()) // the address of a listener is valid
	if net.ParseIP(host).IsUnspecified() {
		host = "localhost"
	}
	return scheme + "://" + net.JoinHostPort(host, port) + "/"
}
