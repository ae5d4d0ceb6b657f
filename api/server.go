package api

import (
	"log/slog"
	"net/http"
	"time"
)

// NewServer returns the server of the public address. Its limits suit small requests, and responses
// that wait for up to MaxWait. The stream sets its own write deadlines.
func NewServer(address string, handler http.Handler, logger *slog.Logger) *http.Server {
	return &http.Server{
		Addr:              address,
		Handler:           handler,
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       10 * time.Second,
		WriteTimeout:      MaxWait + 15*time.Second,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    128 << 10, // a sign-in proxy sends a person's groups in the JWT, in its cookie and in a header
		ErrorLog:          slog.NewLogLogger(logger.Handler(), slog.LevelWarn),
	}
}

// NewAdminServer returns the server of the admin address: as NewServer, with
// time for a profile of some minutes.
func NewAdminServer(address string, handler http.Handler, logger *slog.Logger) *http.Server {
	server := NewServer(address, handler, logger)
	server.WriteTimeout = 5 * time.Minute
	return server
}
