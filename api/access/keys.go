package access

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-jose/go-jose/v4"
)

const (
	// refreshInterval bounds how long a withdrawn key stays valid.
	refreshInterval = 5 * time.Minute
	// minInterval is the pause after each fetch, whatever clients send.
	minInterval = 10 * time.Second
	// maxWait and maxWaiting bound the requests that wait for a fetch, so that a slow issuer cannot
	// use up the API's limit of concurrent requests.
	maxWait    = 3 * time.Second
	maxWaiting = 64
)

// keySet is an immutable set of public keys. nil is the empty set.
type keySet struct{ keys []jose.JSONWebKey }

// parseKeys parses a JSON Web Key Set. It skips keys that cannot verify signatures, as RFC 7517 asks.
func parseKeys(document []byte) (*keySet, error) {
	var raw struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.Unmarshal(document, &raw); err != nil {
		return nil, errors.New("the response is not a JSON Web Key Set")
	}
	set := &keySet{}
	for _, item := range raw.Keys {
		var key jose.JSONWebKey
		if key.UnmarshalJSON(item) == nil && key.IsPublic() && key.Valid() && (key.Use == "" || key.Use == "sig") {
			set.keys = append(set.keys, key)
		}
	}
	if len(set.keys) == 0 {
		return nil, errors.New("the response is not a JSON Web Key Set with a public signing key")
	}
	return set, nil
}

func (s *keySet) has(id string) bool {
	return s != nil && slices.ContainsFunc(s.keys, func(key jose.JSONWebKey) bool { return key.KeyID == id })
}

func (s *keySet) verifies(signed *jose.JSONWebSignature) bool {
	header := signed.Signatures[0].Header
	return s != nil && slices.ContainsFunc(s.keys, func(key jose.JSONWebKey) bool {
		if header.KeyID != "" && key.KeyID != "" && header.KeyID != key.KeyID || key.Algorithm != "" && key.Algorithm != header.Algorithm {
			return false
		}
		_, err := signed.Verify(key.Key)
		return err == nil
	})
}

// keySource keeps the last key set that the issuer served.
type keySource struct {
	config  *VerifierConfig
	current atomic.Pointer[keySet]
	failing atomic.Bool   // the last fetch failed
	demand  chan struct{} // asks for a fetch before refreshInterval
	waiting chan struct{} // semaphore

	mu      sync.Mutex
	fetched chan struct{} // closed after the next fetch; nil during the pause
}

func newKeySource(config *VerifierConfig) *keySource {
	return &keySource{config: config, demand: make(chan struct{}, 1), waiting: make(chan struct{}, maxWaiting), fetched: make(chan struct{})}
}

func (s *keySource) run(ctx context.Context) {
	for {
		s.update(ctx)
		s.mu.Lock()
		close(s.fetched)
		s.fetched = nil
		select {
		case <-s.demand: // this fetch has met it
		default:
		}
		s.mu.Unlock()

		select {
		case <-ctx.Done():
			return
		case <-time.After(minInterval):
		}
		s.mu.Lock()
		s.fetched = make(chan struct{})
		s.mu.Unlock()
		if s.failing.Load() {
			continue
		}
		select {
		case <-ctx.Done():
			return
		case <-s.demand:
		case <-time.After(refreshInterval - minInterval):
		}
	}
}

// update fetches the keys, and logs the beginning and the end of an outage.
func (s *keySource) update(ctx context.Context) {
	keys, err := s.config.fetchKeys(ctx)
	if err != nil {
		if !s.failing.Swap(true) && ctx.Err() == nil {
			s.config.Logger.Warn("cannot fetch the signing keys of the JWT issuer; retrying, and keeping any known keys", "issuer", s.config.Issuer, "err", err)
		}
		return
	}
	first := s.current.Swap(keys) == nil
	if s.failing.Swap(false) || first {
		s.config.Logger.Info("fetched the signing keys of the JWT issuer", "issuer", s.config.Issuer, "keys", len(keys.keys))
	}
}

// refresh waits for a fetch, unless there has just been one. It reports whether the keys are now
// those that the issuer serves.
func (s *keySource) refresh(ctx context.Context) bool {
	s.mu.Lock()
	fetched := s.fetched
	select {
	case s.demand <- struct{}{}:
	default:
	}
	s.mu.Unlock()
	if fetched == nil {
		return !s.failing.Load()
	}
	select {
	case s.waiting <- struct{}{}:
		defer func() { <-s.waiting }()
	default:
		return false
	}
	select {
	case <-fetched:
		return !s.failing.Load()
	case <-ctx.Done():
	case <-time.After(maxWait):
	}
	return false
}
