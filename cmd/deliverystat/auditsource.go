package main

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"strings"

	"deliverystat/codecs"
	"deliverystat/internal/base/exit"
	"deliverystat/internal/commands/brokers"
	"deliverystat/internal/commands/config"
	"deliverystat/processors/audit"
	"deliverystat/schemas"
)

// openAudit connects, and returns the audit of a deployment whose tables exist and match its input.
// With a nil registry, the audit does not read the sources.
func (p *process) openAudit(ctx context.Context, name string, d *config.Deployment, registry *config.SchemaRegistry, tables ...string) (*audit.Source, *brokers.Cluster, error) {
	source := &audit.Source{Topics: d.Topics(), Profiles: d.KnownProfiles()}
	if registry != nil {
		if err := withSources(source, d, registry, p); err != nil {
			return nil, nil, exit.With(exit.Usage, err)
		}
	}
	cluster, err := p.connect(ctx, name, &d.Kafka, d.Hasher(), tables...)
	if err != nil {
		return nil, nil, err
	}
	source.Client = cluster.Client
	return source, cluster, source.CheckPartitions(ctx)
}

// withSources lets an audit read the sources of a deployment as serve does.
func withSources(s *audit.Source, d *config.Deployment, registry *config.SchemaRegistry, p *process) error {
	s.Sources, s.SourceFormat = map[string]*codecs.Profile{}, d.EventsFormat
	decoders := map[string]*codecs.Decoder{}
	for _, source := range d.SourceList() {
		profile, err := config.ReadProfile(cmp.Or(source.Profile, d.Profile))
		if err != nil {
			return fmt.Errorf("--sources: %s: %w", source.Topic, err)
		}
		decoder, err := profile.NewSourceDecoder(d.EventsFormat, d.Lifecycle())
		if err != nil {
			return fmt.Errorf("--sources: %s: %w", source.Topic, err)
		}
		s.Sources[source.Topic], decoders[source.Topic] = profile, decoder.AnyKey()
	}
	if len(registry.SchemaRegistryURL) == 0 {
		return nil
	}
	client, err := registry.SchemaClient(p.logger)
	if err != nil {
		return err
	}
	s.Schemas = schemas.New(schemas.Options{
		Client: client, Name: strings.Join(registry.SchemaRegistryURL, ","), Decoders: decoders, Logger: slog.New(slog.NewTextHandler(p.stderr, nil)),
	})
	return nil
}
