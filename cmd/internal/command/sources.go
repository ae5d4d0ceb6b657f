package command

import (
	"fmt"
	"log/slog"
	"strings"

	"deliverystat/cmd/internal/config"
	"deliverystat/codecs/input"
	"deliverystat/codecs/schemas"
	"deliverystat/operations/inspect/audit"
)

// WithSources lets an audit read the sources of a deployment as serve does.
func WithSources(s *audit.Source, d *config.Deployment, registry *config.SchemaRegistry, p *Process) error {
	s.Sources, s.SourceFormat = map[string]*input.Profile{}, d.EventsFormat
	decoders := map[string]*input.Decoder{}
	for _, source := range d.SourceList() {
		profile, err := d.ProfileNamed(source.Profile)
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
	client, err := registry.SchemaClient(p.Logger)
	if err != nil {
		return err
	}
	s.Schemas = schemas.New(schemas.Options{
		Client: client, Name: strings.Join(registry.SchemaRegistryURL, ","), Decoders: decoders, Logger: slog.New(slog.NewTextHandler(p.Stderr, nil)),
	})
	return nil
}
