package service

import (
	"context"
	"time"

	"deliverystat/cmd/internal/config"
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
	return config.LocalURL(s.HTTPAddress(), s.o.HTTPTLSCertFile != "") + "/"
}
