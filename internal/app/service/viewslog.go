package service

import (
	"context"
	"log/slog"

	"deliverystat/processors"
)

// viewsLogger returns the logger of the views. To them a table with other settings is an error.
// With --accept-new-meaning it is expected, until the processors have committed their first epoch.
func (s *Service) viewsLogger() *slog.Logger {
	if !s.o.AcceptNewMeaning {
		return s.log
	}
	return slog.New(expectingSettings{s.log.Handler()})
}

// expectingSettings logs a *processors.SettingsError as a warning.
type expectingSettings struct{ slog.Handler }

func (h expectingSettings) Handle(ctx context.Context, r slog.Record) error {
	for a := range r.Attrs {
		if _, ok := a.Value.Any().(*processors.SettingsError); ok {
			r.Level = min(r.Level, slog.LevelWarn)
		}
	}
	if !h.Enabled(ctx, r.Level) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

func (h expectingSettings) WithAttrs(attrs []slog.Attr) slog.Handler {
	return expectingSettings{h.Handler.WithAttrs(attrs)}
}
