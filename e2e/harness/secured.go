package harness

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/kafka"
)

// ClientSecret is the OAuth client secret that the issuer of a [SecuredBroker] accepts.
const ClientSecret = "swordfish"

// SecuredBroker is a broker that requires a login, and denies what no ACL allows.
type SecuredBroker struct {
	*broker.Secured
	t      *testing.T
	Issuer *broker.Issuer
	Client *kafka.Client // may do everything
	Dir    string
}

// StartSecured starts a secured broker and an OAuth issuer, which end with the test.
func StartSecured(t *testing.T, tokenLifetime time.Duration) *SecuredBroker {
	t.Helper()
	return StartSecuredWith(t, tokenLifetime, nil)
}

// StartSecuredWith is [StartSecured] with Kerberos, unless kdc is nil, and with further lines of server.properties.
func StartSecuredWith(t *testing.T, tokenLifetime time.Duration, kdc *broker.KDC, overrides ...string) *SecuredBroker {
	t.Helper()
	AllowLongWaits(t) // after a denied request, retries back off for up to a minute
	ctx, cancel := context.WithTimeout(t.Context(), LongPatience)
	defer cancel()
	issuer, err := broker.NewIssuer(ClientSecret, tokenLifetime)
	require.NoError(t, err)
	t.Cleanup(issuer.Close)
	dir := t.TempDir()
	b, err := broker.StartSecured(ctx, dir, issuer, kdc, overrides...)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, b.Close()) })
	return &SecuredBroker{Secured: b, t: t, Issuer: issuer, Client: Connect(t, b.Cluster), Dir: dir}
}

// WriteFile writes a file and returns its path. The write is atomic, because a replica may be reading the file.
func (s *SecuredBroker) WriteFile(name string, content []byte) string {
	s.t.Helper()
	path := filepath.Join(s.Dir, name)
	require.NoError(s.t, os.WriteFile(path+".new", content, 0o600))
	require.NoError(s.t, os.Rename(path+".new", path))
	return path
}

// CAFlag returns the flag that makes a client trust the broker's certificate.
func (s *SecuredBroker) CAFlag() string {
	return "--kafka-tls-ca-file=" + s.WriteFile("authority.pem", s.Authority.PEM)
}

// CreateUser creates a SCRAM user, and returns the flags to log in with.
func (s *SecuredBroker) CreateUser(user string) []string {
	s.t.Helper()
	require.NoError(s.t, s.Client.CreateUser(s.t.Context(), user, "of "+user))
	return []string{
		"--kafka-brokers=" + s.Login, s.CAFlag(), "--kafka-sasl-mechanism=SCRAM-SHA-512", "--kafka-sasl-user=" + user,
		"--kafka-sasl-password-file=" + s.WriteFile(user+".password", []byte("of "+user+"\n")),
	}
}

// ACLs returns the permissions that `topics acls` prints for a user of a deployment.
func ACLs(d *Deployment, user string, flags ...string) []kafka.Permission {
	d.T.Helper()
	args := append([]string{"topics", "acls", "--topic-prefix=" + d.Prefix, "--principal=User:" + user}, flags...)
	printed, err := d.binary().Run(d.T.Context(), d.Env, args...)
	require.NoError(d.T, err)
	require.Zero(d.T, printed.ExitCode, printed.Stderr)
	permissions, err := kafka.ReadPermissions(strings.Split(strings.TrimSpace(printed.Stdout), "\n"))
	require.NoError(d.T, err)
	return permissions
}
