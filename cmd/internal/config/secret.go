package config

import (
	"cmp"
	"fmt"
	"log/slog"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"deliverystat/internal/reload"
)

const redacted = "[redacted]"

// Secret is a value that must not be shown. Every way in which the standard
// library turns a value into text gives a placeholder; only Reveal gives the
// value.
type Secret struct{ value string }

// NewSecret returns a secret with the given value.
func NewSecret(value string) Secret { return Secret{value} }

// secret returns the source of a secret: the first line of the file at path, or else what the
// client file has for flag.
func (f *clientFile) secret(flag, path string) reload.Source {
	if path == "" {
		return f.inline(flag)
	}
	return reload.Source{Name: path, Read: func() ([]byte, error) {
		content, err := reload.File(path).Read()
		if err != nil {
			return nil, err
		}
		if content, _, err = transform.Bytes(unicode.BOMOverride(transform.Nop), content); err != nil {
			return nil, fmt.Errorf("decoding %s: %w", path, err)
		}
		line, _, _ := strings.Cut(string(content), "\n")
		if line = strings.TrimSuffix(line, "\r"); line == "" {
			return nil, fmt.Errorf("first line of %s is empty", path)
		}
		return []byte(line), nil
	}}
}

// credentials are a name and a password, or a token alone.
type credentials struct {
	user     string
	password Secret
}

// credentials reads the secret of flag, which is empty if there is none, and reloads it for each
// use. A user name from the client file is reloaded with it, because API keys change as a pair.
// After an error, the credentials are empty, so that the caller can go on to find further errors.
func (f *clientFile) credentials(userFlag, user, flag, path string, logger *slog.Logger) (func() credentials, error) {
	value, err := reload.From(reload.EachUse, logger, func(contents [][]byte) (credentials, error) {
		return credentials{cmp.Or(string(contents[0]), user), Secret{string(contents[1])}}, nil
	}, f.current(userFlag), f.secret(flag, path))
	if err != nil {
		return func() credentials { return credentials{} }, fmt.Errorf("--%s: reading secret: %w", flag, err)
	}
	return value.Get, nil
}

// Reveal returns the value.
func (s Secret) Reveal() string { return s.value }

// String implements fmt.Stringer.
func (Secret) String() string { return redacted }

// Format implements fmt.Formatter: verbs such as %x and %#v do not ask for String.
func (Secret) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte(redacted)) }

// LogValue implements slog.LogValuer.
func (Secret) LogValue() slog.Value { return slog.StringValue(redacted) }

// MarshalText implements encoding.TextMarshaler, for JSON and YAML too.
func (Secret) MarshalText() ([]byte, error) { return []byte(redacted), nil }
