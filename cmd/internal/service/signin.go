package service

import (
	"context"
	"time"

	"deliverystat/api"
	"deliverystat/api/access"
)

// newSignIn returns the API's verifier of JWTs, or nil without --api-jwt-issuer.
func (s *Service) newSignIn() (_ api.SignIn, err error) {
	if s.o.APIJWTIssuer == "" {
		return nil, nil //nolint:nilnil // none is not an error
	}
	config, client := s.o.Verification(), s.o.IssuerTLS()
	config.Now, config.Logger, client.Logger = time.Now, s.log, s.log
	if config.TLS, err = client.Load(); err != nil {
		return nil, err
	}
	if s.signIn, err = access.NewVerifier(config); err != nil {
		return nil, err
	}
	return s.signIn, nil
}

// followIssuer keeps the keys of the issuer current until stop is called. Nothing waits for the
// issuer, so that its outage does not affect token holders.
func (s *Service) followIssuer(ctx context.Context) (stop func()) {
	if s.signIn == nil {
		return func() {}
	}
	keys := start(ctx, "signing keys", nil, func(ctx context.Context) error {
		s.signIn.Run(ctx)
		return nil
	})
	return func() { _ = keys.stop(time.Second) } // it has nothing to save
}
