package service

import (
	"log/slog"

	"deliverystat/internal/commands/config"
	"deliverystat/processors/access"
	"deliverystat/processors/kafka"
)

// Build identifies the binary.
type Build struct{ Version, Revision, GoVersion string }

// Options are what a service is made of.
type Options struct {
	config.Serve
	config.Instance
	config.Listen

	Client       kafka.ClientConfig
	Effective    map[string]string // the settings in force, for the log and /config
	CreateTopics string            // the command line that makes the topics
	OpenToAll    bool              // without tokens everybody may change what the desk sets
	Build        Build
	Logger       *slog.Logger
}

// Deployment is what the permissions of this replica depend on.
func (o *Options) Deployment() access.Deployment {
	d := access.Deployment{Topics: o.Topics(), Processors: o.Has(config.RoleProcessors), API: o.Has(config.RoleAPI)}
	for _, source := range o.SourceList() {
		d.Sources = append(d.Sources, source.Topic)
	}
	return d
}
