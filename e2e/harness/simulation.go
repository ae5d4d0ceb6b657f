package harness

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/replica"
)

// Truth has the counts that the service must serve at the end of the input.
type Truth struct {
	Counts    map[string]int64 `json:"counts"`
	Live      int64            `json:"live"`
	Closed    map[string]int64 `json:"closed"`
	Events    int64            `json:"events"`
	Malformed int64            `json:"malformed"`
}

// Simulation is a running `deliverystat simulate`.
type Simulation struct {
	Done chan struct{}
	path string
	out  replica.Result
	err  error
}

// Simulate starts to produce simulated events.
func (d *Deployment) Simulate(flags ...string) *Simulation {
	d.T.Helper()
	s := &Simulation{Done: make(chan struct{}), path: filepath.Join(d.Dir, "truth.json")}
	args := append(d.Args("simulate"), append(flags, "--truth="+s.path)...)
	ctx, cancel := context.WithCancel(d.T.Context())
	d.T.Cleanup(func() { cancel(); <-s.Done })
	go func() {
		defer close(s.Done)
		s.out, s.err = d.binary().Run(ctx, d.Env, args...)
	}()
	return s
}

// Wait waits until everything is produced and returns the truth about it.
func (s *Simulation) Wait(t *testing.T) Truth {
	t.Helper()
	select {
	case <-s.Done:
	case <-time.After(LongPatience):
		t.Fatal("simulate does not end")
	}
	require.NoError(t, s.err)
	require.Zero(t, s.out.ExitCode, s.out.Stderr)
	b, err := os.ReadFile(s.path)
	require.NoError(t, err)
	var truth Truth
	require.NoError(t, json.Unmarshal(b, &truth), "%s", b)
	return truth
}
