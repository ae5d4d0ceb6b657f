package main

import (
	"bytes"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// resettingListener resets the connection of a command at one request.
type resettingListener struct {
	net.Listener

	countdown atomic.Int64 // of the commands' requests; the reset is at 0
}

func (l *resettingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return resettingConn{conn.(*net.TCPConn), l}, nil
}

type resettingConn struct {
	*net.TCPConn

	listener *resettingListener
}

// Read recognizes a command's request by the client ID in its header.
func (c resettingConn) Read(b []byte) (int, error) {
	n, err := c.TCPConn.Read(b)
	for _, command := range []string{"verify", "status", "reconcile", "rules"} {
		if bytes.Contains(b[:n], []byte("deliverystat-"+command)) && c.listener.countdown.Add(-1) == 0 {
			_ = c.SetLinger(0) // a reset instead of an orderly close
			_ = c.Close()
			return 0, net.ErrClosed
		}
	}
	return n, err
}

// serveResetting returns a deployment that has counted one delivery of a source.
func serveResetting(t *testing.T) (*clitest.Served, *resettingListener) {
	t.Helper()
	listener := &resettingListener{}
	cluster := kafkatest.Start(t, kfake.SeedTopics(1, "orders"),
		kfake.ListenFn(func(network, address string) (_ net.Listener, err error) {
			listener.Listener, err = (&net.ListenConfig{}).Listen(t.Context(), network, address)
			return listener, err
		}))
	s := clitest.ServeAt(t, cluster.ListenAddrs()[0], "1", "--sources=orders")
	clitest.SendTo(t, s.Address, "orders", clitest.Event("D-1", "CREATED", time.Minute))
	s.AwaitCounts(t, map[string]int{"CREATED": 1})
	return s, listener
}

func TestCommandsSurviveAResetAtEachRequest(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for command, flags := range map[string][]string{
		"verify":    nil,
		"status":    {"--allow-unsafe"},
		"reconcile": {"-", "--as-of=now", "--in-flight=0s", "--record=15m"},
	} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			s, listener := serveResetting(t)
			export := "delivery_id,status,occurred_at\n" + clitest.ExportRow("D-1", "CREATED", time.Minute)
			args := append([]string{command, s.Broker, "--sources=orders"}, flags...)
			undisturbed := clitest.InvokeWithInput(t, export, args...)
			require.Zero(t, undisturbed.Code, undisturbed.Stdout+undisturbed.Stderr)

			var request int64
			for listener.countdown.Load() <= 0 { // until the command ends before that request
				request++
				listener.countdown.Store(request)
				got := clitest.InvokeWithInput(t, export, args...)
				require.Zero(t, got.Code, "request %d: %s%s", request, got.Stdout, got.Stderr)
				// A check that has given up would add a note.
				require.Len(t, strings.Split(got.Stdout, "\n"), strings.Count(undisturbed.Stdout, "\n")+1, "request %d", request)
			}
			require.Greater(t, request, int64(20))
			t.Logf("%d requests", request-1)
		})
	}
}
