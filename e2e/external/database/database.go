package database

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"deliverystat/e2e/process"
)

// ErrMissing means that a server is not installed.
var ErrMissing = errors.New("not installed")

// Server is a running database server with an empty database "shop".
type Server struct {
	Port int

	client []string // runs a script from standard input
	argv   []string // runs the server
	bin    string   // directory of PostgreSQL's programs
	log    string
	proc   *process.Process
}

// PostgreSQL starts the newest PostgreSQL that Debian or the path has, with logical
// decoding. It runs as the user postgres if this program is root.
func PostgreSQL(ctx context.Context, dir string) (*Server, error) {
	bin, err := postgresBinaries()
	if err != nil {
		return nil, err
	}
	return postgreSQL(ctx, bin, dir)
}

func postgreSQL(ctx context.Context, bin, dir string) (*Server, error) {
	s, err := newPostgres(ctx, bin, dir, "postgres", "initdb", "--auth=trust", "--encoding=UTF8", "--locale=C.UTF-8")
	if err != nil {
		return nil, err
	}
	return s, s.create(ctx)
}

// newPostgres prepares a server whose data directory a program of bin fills.
func newPostgres(ctx context.Context, bin, dir, name, program string, flags ...string) (*Server, error) {
	ports, err := process.FreePorts(1)
	if err != nil {
		return nil, err
	}
	data := filepath.Join(dir, name)
	if err := os.Mkdir(data, 0o700); err != nil {
		return nil, fmt.Errorf("making the folder of PostgreSQL: %w", err)
	}
	var as []string
	if os.Geteuid() == 0 {
		if as, err = asPostgres(data); err != nil {
			return nil, err
		}
	}
	initialize := slices.Concat(as, []string{filepath.Join(bin, program), "--pgdata=" + data, "--username=postgres", "--no-sync"}, flags)
	if out, err := exec.CommandContext(ctx, initialize[0], initialize[1:]...).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("making a PostgreSQL database: %w\n%s", err, out)
	}
	port := strconv.Itoa(ports[0])
	s := &Server{Port: ports[0], bin: bin, client: []string{
		filepath.Join(bin, "psql"), "--quiet", "--no-psqlrc", "--tuples-only", "--no-align", "--set=ON_ERROR_STOP=1",
		"--host=127.0.0.1", "--port=" + port, "--username=postgres",
	}}
	s.log = filepath.Join(dir, name+".log")
	s.argv = append(slices.Clone(as), filepath.Join(bin, "postgres"), "-D", data, "-p", port,
		"-c", "listen_addresses=127.0.0.1", "-c", "unix_socket_directories=", "-c", "wal_level=logical", "-c", "fsync=off")
	return s, nil
}

func postgresBinaries() (string, error) {
	found, err := filepath.Glob("/usr/lib/postgresql/*/bin")
	if err != nil {
		return "", fmt.Errorf("looking for PostgreSQL: %w", err)
	}
	if len(found) > 0 {
		return found[len(found)-1], nil
	}
	path, err := exec.LookPath("initdb")
	if err != nil {
		return "", fmt.Errorf("PostgreSQL: %w", ErrMissing)
	}
	return filepath.Dir(path), nil
}

// asPostgres gives data to the user postgres, lets that user reach it, and returns
// what runs a command as that user.
func asPostgres(data string) ([]string, error) {
	owner, err := user.Lookup("postgres")
	if err != nil {
		return nil, fmt.Errorf("PostgreSQL does not run as root: %w", err)
	}
	uid, _ := strconv.Atoi(owner.Uid) // numbers on every Unix
	gid, _ := strconv.Atoi(owner.Gid)
	if err := os.Chown(data, uid, gid); err != nil {
		return nil, fmt.Errorf("giving %s to PostgreSQL: %w", data, err)
	}
	for dir := filepath.Dir(data); dir != os.TempDir() && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if err := os.Chmod(dir, 0o711); err != nil { //nolint:gosec // only the way to its folder
			return nil, fmt.Errorf("letting PostgreSQL into %s: %w", dir, err)
		}
	}
	return []string{"setpriv", "--reuid=" + owner.Uid, "--regid=" + owner.Gid, "--clear-groups", "--pdeathsig=keep"}, nil
}

// MySQL starts the mysqld of the path, which has to be 8.4 or later.
func MySQL(ctx context.Context, dir string) (*Server, error) {
	mysqld, err := exec.LookPath("mysqld")
	if err != nil {
		return nil, fmt.Errorf("MySQL: %w", ErrMissing)
	}
	ports, err := process.FreePorts(1)
	if err != nil {
		return nil, err
	}
	data := filepath.Join(dir, "mysql")
	argv := []string{mysqld, "--no-defaults", "--datadir=" + data, "--innodb-buffer-pool-size=64M"}
	if os.Geteuid() == 0 {
		argv = append(argv, "--user=root")
	}
	if out, err := exec.CommandContext(ctx, mysqld, append(argv[1:], "--initialize-insecure")...).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("making a MySQL database: %w\n%s", err, out)
	}
	port := strconv.Itoa(ports[0])
	s := &Server{Port: ports[0], client: []string{
		filepath.Join(filepath.Dir(mysqld), "mysql"), "--no-defaults", "--batch", "--skip-column-names", "--protocol=tcp",
		"--host=127.0.0.1", "--port=" + port, "--user=root",
	}}
	s.log = filepath.Join(dir, "mysql.log")
	s.argv = append(slices.Clone(argv), "--bind-address=127.0.0.1", "--port="+port,
		"--socket="+filepath.Join(data, "s"), "--mysqlx=OFF")
	return s, s.create(ctx)
}

// create starts the server for the first time, and makes the database shop.
func (s *Server) create(ctx context.Context) error {
	if err := s.Start(ctx); err != nil {
		return err
	}
	_, err := s.Run(ctx, "CREATE DATABASE shop")
	s.client = append(s.client, "shop")
	return err
}

// Start starts a server that was closed, and waits until it responds. It tries several times: PostgreSQL
// does not start until all processes of a killed server have ended.
func (s *Server) Start(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	pause := time.NewTicker(100 * time.Millisecond)
	defer pause.Stop()
	for {
		if s.proc == nil || !s.proc.Running() {
			if s.proc, err = process.Start(s.log, nil, s.argv...); err != nil {
				return err
			}
		}
		if _, err = s.Run(ctx, "SELECT 1"); err == nil {
			return nil
		}
		select {
		case <-pause.C:
		case <-ctx.Done():
			return fmt.Errorf("waiting for the database, whose log is %s: %w", s.log, err)
		}
	}
}

// Run runs a script in the database shop and returns what it prints.
func (s *Server) Run(ctx context.Context, script string, flags ...string) (string, error) {
	return s.feed(ctx, strings.NewReader(script), flags...)
}

func (s *Server) feed(ctx context.Context, script io.Reader, flags ...string) (string, error) {
	argv := append(slices.Clone(s.client), flags...)
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Stdin = script
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("running SQL: %w\n%s", err, out)
	}
	return strings.TrimSpace(string(out)), nil
}

// Close ends the server at once, as kill -9 does.
func (s *Server) Close() error { return s.proc.Kill() }

// Pace runs a script n times over one connection, rate times a second.
func (s *Server) Pace(ctx context.Context, script string, rate, n int) (string, error) {
	read, write := io.Pipe()
	go func() {
		tick := time.NewTicker(time.Millisecond)
		defer tick.Stop()
		began := time.Now()
		for sent := 0; sent < n; {
			<-tick.C
			for due := min(n, int(time.Since(began).Seconds()*float64(rate))); sent < due; sent++ {
				if _, err := io.WriteString(write, script); err != nil {
					return // the client has ended, and says why
				}
			}
		}
		_ = write.Close() // never fails
	}()
	defer func() { _ = read.Close() }() // as above
	return s.feed(ctx, read)
}
