package service

import (
	"log/slog"

	"deliverystat/internal/commands/config"
	"deliverystat/processors/access"
	"deliverystat/processors/kafka"
)

// Build identifies the binary.
type Build struct{ Version, Revision, GoVersion string }

// Options configure a service.
type Options struct {
	config.Serve
	config.Instance
	config.Listen

	Client       kafka.ClientConfig
	Effective    map[string]string // the effective settings, for the log and /config
	CreateTopics string            // the command line that makes the topics
	OpenToAll    bool              // without tokens, allow writes by everybody
	FromFile     bool              // the events are those of a file, whose end is no silence
	Build        Build
	Logger       *slog.Logger
}

// Deployment returns the facts that determine which ACLs this replica needs.
func (o *Options) Deployment() access.Deployment {
	return access.Deployment{
		Topics: o.Topics(), Sources: o.Names(), Notify: o.Notify,
		Processors: o.Has(config.RoleProcessors), API: o.Has(config.RoleAPI), Counts: o.Has(config.RoleCounts),
	}
}
