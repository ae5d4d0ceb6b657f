package archive

import (
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/stretchr/testify/require"
)

// Signing a URL shows the host without sending a request.
func TestDualStackEndpointsAreUsedOnlyOnRequest(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "id")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	const ipv4, dual = "books.s3.eu-central-1.amazonaws.com", "books.s3.dualstack.eu-central-1.amazonaws.com"
	for _, test := range []struct {
		settings S3
		want     string
	}{
		{S3{}, ipv4},
		{S3{DualStack: true}, dual},
		{S3{Endpoint: "https://s3.dualstack.eu-central-1.amazonaws.com"}, dual},
	} {
		test.settings.Region = "eu-central-1"
		b, err := newBucket(t.Context(), test.settings, "books", "")
		require.NoError(t, err)
		u, err := b.client.PresignedGetObject(t.Context(), "books", "day", time.Minute, nil)
		require.NoError(t, err)
		require.Equal(t, test.want, u.Host)
	}
}

// No test looks up instance metadata, so this one only checks the provider.
func TestTheInstanceRoleCanBeDisabled(t *testing.T) {
	environment := map[string]string{"AWS_EC2_METADATA_SERVICE_ENDPOINT": "http://127.0.0.1:1"}
	getenv := func(name string) string { return environment[name] }
	require.Equal(t, &credentials.IAM{Endpoint: "http://127.0.0.1:1"}, roleProvider(getenv))
	environment["AWS_EC2_METADATA_DISABLED"] = "true"
	require.Nil(t, roleProvider(getenv))
}
