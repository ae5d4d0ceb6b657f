package config_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"deliverystat/cmd/internal/config"
	"deliverystat/kafka"
)

func TestASecretIsNeverShown(t *testing.T) {
	secret := config.NewSecret("hunter2")
	holder := struct {
		S config.Secret
		P *config.Secret
	}{secret, &secret}
	var shown bytes.Buffer
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%X", "%d"} {
		for _, v := range []any{secret, &secret, holder, &holder, []config.Secret{secret}, map[string]config.Secret{"a": secret}} {
			fmt.Fprintf(&shown, verb, v)
		}
	}
	fmt.Fprintln(&shown, secret, fmt.Errorf("logging in with %v: %w", secret, fmt.Errorf("no")))
	for _, handler := range []slog.Handler{slog.NewTextHandler(&shown, nil), slog.NewJSONHandler(&shown, nil)} {
		slog.New(handler).Info("x", "secret", secret, "holder", holder, "group", slog.GroupValue(slog.Any("s", &secret)))
	}
	asJSON, err := json.Marshal(holder)
	require.NoError(t, err)
	asYAML, err := yaml.Marshal(holder)
	require.NoError(t, err)
	shown.Write(asJSON)
	shown.Write(asYAML)

	require.NotContains(t, shown.String(), "hunter2")
	require.NotContains(t, shown.String(), fmt.Sprintf("%x", "hunter2"))
	require.Contains(t, shown.String(), "[redacted]")
	require.Equal(t, "hunter2", secret.Reveal())
}

func TestASecretIsTheFirstLineOfItsFile(t *testing.T) {
	logger := slog.New(slog.DiscardHandler)
	k := config.Kafka{KafkaSASLMechanism: "PLAIN", KafkaSASLPasswordFile: file(t, "hunter2\r\nrest\n")}
	require.Equal(t, "hunter2", running(t, k, logger).Net.SASL.Password)

	k.KafkaSASLPasswordFile = file(t, "\xff\xfep\x00w\x00\r\x00\n\x00") // as PowerShell saves it
	require.Equal(t, "pw", running(t, k, logger).Net.SASL.Password)

	k.KafkaSASLPasswordFile = file(t, "\nhunter2\n")
	_, err := k.Client("test", kafka.Murmur2, logger)
	require.ErrorContains(t, err, "is empty")
}
