package main

import (
	"io/fs"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestALoginAlwaysUsesTLS(t *testing.T) {
	t.Parallel()
	config, err := kafkaConfig("", "me", "secret")
	require.NoError(t, err)
	require.NoError(t, config.Validate())
	require.True(t, config.Net.SASL.Enable)
	require.True(t, config.Net.TLS.Enable)
}

func TestAnUnusableLoginIsReported(t *testing.T) {
	t.Parallel()
	_, err := kafkaConfig(filepath.Join(t.TempDir(), "missing.pem"), "", "")
	require.ErrorIs(t, err, fs.ErrNotExist)
	_, err = kafkaConfig("login.go", "", "")
	require.EqualError(t, err, "reading -ca-file: login.go has no PEM certificate")
	_, err = kafkaConfig("", "me", "")
	require.EqualError(t, err, "-user needs a password in KAFKA_PASSWORD")
	require.EqualError(t, new(scramLogin).Begin("me", "secret\a", ""), "the user or password has a character that SCRAM prohibits")
}
