package kafka

import (
	"bytes"
	"log/slog"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// The dial times of hosts that never accept a connection.
const refusing, switchedOff = -1, time.Hour

// dialerOf returns a dialer of bootstrap hosts that each take some time on the clock of a bubble, and its log.
func dialerOf(t *testing.T, takes map[string]time.Duration) (Dialer, *bytes.Buffer) {
	t.Helper()
	t.Cleanup(func() { <-time.After(time.Minute) }) // abandoned dials end
	open := func(_, address string) (net.Conn, error) {
		<-time.After(min(takes[address], longestDial))
		switch takes[address] {
		case refusing:
			return nil, syscall.ECONNREFUSED
		case switchedOff:
			return nil, os.ErrDeadlineExceeded
		default:
			conn, _ := net.Pipe()
			return conn, nil
		}
	}
	log := &bytes.Buffer{}
	return Dialer{Open: open, Hosts: NewHosts(slices.Collect(maps.Keys(takes)), slog.New(slog.NewTextHandler(log, nil)))}, log
}

func TestADeadBootstrapHostCostsTwentyClientsThreeSecondsAndIsLoggedOnce(t *testing.T) {
	t.Parallel()
	for _, dead := range []time.Duration{switchedOff, refusing} {
		synctest.Test(t, func(t *testing.T) {
			dialer, log := dialerOf(t, map[string]time.Duration{"dead:1": dead, "alive:1": time.Millisecond})
			began := time.Now()
			for range 20 {
				_, err := dialer.Dial("tcp", "dead:1")
				require.Error(t, err)
				_, err = dialer.Dial("tcp", "alive:1")
				require.NoError(t, err)
			}
			require.Less(t, time.Since(began), 3*time.Second)
			require.Equal(t, 1, strings.Count(log.String(), "address=dead:1"))
			require.Equal(t, 3*time.Second, dialer.Hosts.timeout(3*time.Second), "probes stay quick")
		})
	}
}

func TestAClusterThatNeedsSixSecondsToConnectWorks(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dialer, log := dialerOf(t, map[string]time.Duration{"a:1": 6 * time.Second, "b:1": 5 * time.Second})
		for _, address := range []string{"a:1", "b:1", "a:1"} {
			_, err := dialer.Dial("tcp", address)
			require.NoError(t, err)
		}
		require.Empty(t, log.String())
		require.Greater(t, dialer.Hosts.timeout(3*time.Second), 6*time.Second, "of a client that fails quickly")
	})
}

func TestOneSlowHostIsWaitedForOnceItHasConnected(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dialer, _ := dialerOf(t, map[string]time.Duration{"slow:1": 6 * time.Second, "fast:1": time.Millisecond})
		_, err := dialer.Dial("tcp", "slow:1")
		require.ErrorIs(t, err, errOvertaken)
		<-time.After(4 * time.Second)
		_, err = dialer.Dial("tcp", "slow:1")
		require.NoError(t, err)
	})
}
