package database

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// PostgreSQL17 is [PostgreSQL] of version 17 or later, which has failover slots. install is the
// path of e2e/external/install, which fetches it if the path has none.
func PostgreSQL17(ctx context.Context, install, dir string) (*Server, error) {
	cmd := exec.CommandContext(ctx, install, "pg_createsubscriber", "postgresql=17") // a program that is new in 17
	// The user postgres cannot enter the cache, and the programs find their files by absolute paths.
	cmd.Env = append(os.Environ(), "E2E_INSTALL_DIR="+dir)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("installing PostgreSQL 17: %w", err)
	}
	return postgreSQL(ctx, filepath.Dir(strings.TrimSpace(string(out))), dir)
}

// Standby starts a standby of a server of [PostgreSQL17], with the settings of docs/reference/outbox.md on both.
func (s *Server) Standby(ctx context.Context, dir string) (*Server, error) {
	standby, err := newPostgres(ctx, s.bin, dir, "standby", "pg_basebackup", "--host=127.0.0.1", "--port="+strconv.Itoa(s.Port),
		"--dbname=dbname=shop", "--write-recovery-conf", "--create-slot", "--slot=standby", "--checkpoint=fast")
	if err != nil {
		return nil, err
	}
	if _, err := s.Run(ctx, "ALTER SYSTEM SET synchronized_standby_slots = 'standby'; SELECT pg_reload_conf();"); err != nil {
		return nil, err
	}
	standby.argv = append(standby.argv, "-c", "sync_replication_slots=on", "-c", "hot_standby_feedback=on")
	standby.client = append(standby.client, "shop")
	return standby, standby.Start(ctx)
}
