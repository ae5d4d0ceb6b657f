package service

import (
	"context"
	"strings"
	"time"

	"deliverystat/cmd/internal/config"
	"deliverystat/codecs/schemas"
	"deliverystat/operations/exit"
)

// schemaRegistry wires the registry of the sources, if there is one.
func (s *Service) schemaRegistry() error {
	if len(s.o.SchemaRegistryURL) == 0 || !s.o.Has(config.RoleProcessors) {
		return nil
	}
	client, err := s.o.SchemaClient(s.log)
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	decoders, err := s.o.SourceDecoders()
	if err != nil {
		return exit.With(exit.Usage, err)
	}
	s.schemas = schemas.New(schemas.Options{
		Client: client, Name: strings.Join(s.o.SchemaRegistryURL, ","), Sources: s.o.Names(), Decoders: decoders, Logger: s.log, Registerer: s.registry,
	})
	return nil
}

// checkSchemaRegistry logs a wrong address or credentials before a record needs the registry. That
// never stops the service, because counting continues without it.
func (s *Service) checkSchemaRegistry(ctx context.Context) {
	if s.schemas == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if err := s.schemas.Check(ctx); err != nil && ctx.Err() == nil {
		s.log.Warn("failed to create the schema registry client; records that need it will wait", "err", err)
	}
}
