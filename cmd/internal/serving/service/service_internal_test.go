package service

import (
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTheAPIIsUnprotectedOnlyWithoutTokensSignInAndLoopback(t *testing.T) {
	everywhere, local := &net.TCPAddr{IP: net.IPv6unspecified}, &net.TCPAddr{IP: net.IPv6loopback}
	for name, test := range map[string]struct {
		tokenFile, issuer string
		address           net.Addr
		want              bool
	}{
		"no authentication": {"", "", everywhere, true},
		"loopback":          {"", "", local, false},
		"tokens":            {"tokens.txt", "", everywhere, false},
		"sign-in":           {"", "https://id.example", everywhere, false},
	} {
		var s Service
		s.o.APITokenFile, s.o.APIJWTIssuer = test.tokenFile, test.issuer

		require.Equal(t, test.want, s.unprotected(test.address), name)
	}
}

func TestRequestsWaitForSmallCommitsOnlyWithoutAnExplicitCommitInterval(t *testing.T) {
	var s Service
	s.o.StaleAfter, s.o.MaxStaleness = time.Minute, time.Hour
	require.Equal(t, time.Second, s.viewsConfig().SmallCommitInterval)

	s.o.CommitInterval = 50 * time.Millisecond
	require.Zero(t, s.viewsConfig().SmallCommitInterval)
}
