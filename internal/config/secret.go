package config

import (
	"fmt"
	"log/slog"
	"strings"

	"deliverystat/internal/reload"
)

const redacted = "[redacted]"

// Secret is a value that must not be shown. Every way in which the standard
// library turns a value into text gives a placeholder; only Reveal gives the
// value.
type Secret struct{ value string }

// NewSecret returns a secret with the given value.
func NewSecret(value string) Secret { return Secret{value} }

// secretFile reads a secret from the first line of a file, and reloads it for each use. Errors
// name flag. Without a path the secret is empty.
func secretFile(flag, path string, logger *slog.Logger) (func() Secret, error) {
	if path == "" {
		return func() Secret { return Secret{} }, nil
	}
	secret, err := reload.New(reload.EachUse, logger, func(contents [][]byte) (Secret, error) {
		line, _, _ := strings.Cut(string(contents[0]), "\n")
		if line = strings.TrimSuffix(line, "\r"); line == "" {
			return Secret{}, fmt.Errorf("first line of %s is empty", path)
		}
		return Secret{line}, nil
	}, path)
	if err != nil {
		return nil, fmt.Errorf("--%s: reading secret: %w", flag, err)
	}
	return secret.Get, nil
}

// Reveal returns the value.
func (s Secret) Reveal() string { return s.value }

// String implements fmt.Stringer.
func (Secret) String() string { return redacted }

// GoString implements fmt.GoStringer.
func (Secret) GoString() string { return redacted }

// Format implements fmt.Formatter: verbs such as %x do not ask for String.
func (Secret) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte(redacted)) }

// LogValue implements slog.LogValuer.
func (Secret) LogValue() slog.Value { return slog.StringValue(redacted) }

// MarshalText implements encoding.TextMarshaler, for JSON and YAML too.
func (Secret) MarshalText() ([]byte, error) { return []byte(redacted), nil }
