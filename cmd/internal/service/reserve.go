package service

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"

	"deliverystat/api"
	"deliverystat/api/access"
	"deliverystat/cmd/internal/config"
)

// reserve takes the addresses and the state directory. It tries all of them, so that one start reports every conflict.
func (s *Service) reserve(ctx context.Context) error {
	var httpErr, adminErr, dirErr error
	if s.api != nil {
		s.httpListener, httpErr = listen(ctx, "http-address", s.o.HTTPAddress)
	}
	s.adminListener, adminErr = listen(ctx, "admin-address", s.o.AdminAddress)
	s.stateLock, dirErr = lockStateDir(s.o.StateDir)
	if err := errors.Join(httpErr, adminErr, dirErr); err != nil {
		return err
	}
	return s.newServers()
}

// IsConflict reports whether [New] has failed because another process has an address or the state directory.
func IsConflict(err error) bool {
	return errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, errStateDirLocked)
}

func listen(ctx context.Context, flag, address string) (net.Listener, error) {
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("--%s: %w%s", flag, err, adviceFor(flag, err))
	}
	return l, nil
}

func (s *Service) newServers() (err error) {
	s.adminServer = api.NewAdminServer(s.o.AdminAddress, s.adminHandler(), s.log)
	if s.api == nil {
		return nil
	}
	s.httpServer = api.NewServer(s.o.HTTPAddress, s.api, s.log)
	if s.o.HTTPTLSCertFile != "" {
		if s.httpServer.TLSConfig, err = api.NewTLS(s.o.HTTPTLSCertFile, s.o.HTTPTLSKeyFile, s.log); err != nil {
			return fmt.Errorf("--http-tls-cert-file, --http-tls-key-file: %w", err)
		}
	}
	return nil
}

// adviceFor returns what to do if the service cannot listen on an address.
func adviceFor(flag string, err error) string {
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return "; change --" + flag
	case errors.Is(err, syscall.EACCES):
		return "; set --" + flag + " to a port above 1023"
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return "; this machine does not have that address: change --" + flag
	}
	return ""
}

// logAddresses says who can reach each server, and which flags change that.
func (s *Service) logAddresses() {
	switch address := s.HTTPAddress(); {
	case address == "":
	case s.o.LoopbackOnly():
		s.logLoopback("--http-address", address, config.WaysToOpenTheAPI)
	case access.IsLoopback(address):
		s.logLoopback("--http-address", address, "set --http-address=:8080")
	case s.o.HasCredential():
		s.log.Info("listening for other machines", "flag", "--http-address", "address", address)
	default:
		s.log.Warn("listening for other machines without authentication", "flag", "--http-address", "address", address)
	}
	if admin := s.AdminAddress(); access.IsLoopback(admin) {
		s.logLoopback("--admin-address", admin, "set --admin-address=:8081")
	} else {
		s.log.Info("listening for other machines", "flag", "--admin-address", "address", admin)
	}
}

func (s *Service) logLoopback(flag, address, advice string) {
	s.log.Info("listening on loopback only", "flag", flag, "address", address, "for_other_machines", advice)
}

// close releases the listeners and the state directory of a service that never ran.
func (s *Service) close() error {
	var errs []error
	for _, l := range []net.Listener{s.httpListener, s.adminListener} {
		if l != nil {
			errs = append(errs, l.Close())
		}
	}
	if s.stateLock != nil {
		errs = append(errs, s.stateLock.Close())
	}
	return errors.Join(errs...)
}
