// Package trino runs a real Trino server with a Hive catalog of local files.
package trino

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"deliverystat/e2e/process"
)

// Server is a running server. It listens on loopback only.
type Server struct {
	url  string
	proc *process.Process
}

const serverSettings = `coordinator=true
node.environment=test
node.bind-ip=127.0.0.1
node.internal-address=127.0.0.1
http-server.http.port=%[1]d
http-server.log.enabled=false
discovery.uri=http://127.0.0.1:%[1]d
plugin.dir=%[2]s/plugin
catalog.config-dir=%[2]s/catalog
`

// The Hive connector has the clients of several clouds. None of them may leave the machine.
const catalogSettings = `connector.name=hive
hive.metastore=file
hive.metastore.catalog.dir=file://%s/metastore
hive.parquet.time-zone=UTC
hive.s3.endpoint=http://127.0.0.1:1
`

func isolatedEnvironment() []string {
	return []string{
		"AWS_EC2_METADATA_DISABLED=true", "AWS_ENDPOINT_URL=http://127.0.0.1:1", "NO_GCE_CHECK=true", "GCE_METADATA_HOST=127.0.0.1:1",
		"HTTP_PROXY=http://127.0.0.1:1", "HTTPS_PROXY=http://127.0.0.1:1",
	}
}

// Start starts a server with everything in dir, and waits until it runs queries in the schema default. install is the
// path of the script of that name.
func Start(ctx context.Context, install, dir string) (*Server, error) {
	find := exec.CommandContext(ctx, install, "trino-server", "trino-server=434")
	find.Stderr = os.Stderr
	launcher, err := find.Output()
	if err != nil {
		return nil, fmt.Errorf("installing Trino: %w", err)
	}
	prefix := filepath.Dir(filepath.Dir(strings.TrimSpace(string(launcher))))
	home := filepath.Join(prefix, "opt", "trino-server")
	ports, err := process.FreePorts(1)
	if err != nil {
		return nil, err
	}
	err = errors.Join(
		os.Mkdir(filepath.Join(dir, "plugin"), 0o700),
		os.Mkdir(filepath.Join(dir, "catalog"), 0o700),
		os.Symlink(filepath.Join(home, "plugin", "hive"), filepath.Join(dir, "plugin", "hive")), // the others only delay the start
		os.WriteFile(filepath.Join(dir, "config.properties"), fmt.Appendf(nil, serverSettings, ports[0], dir), 0o600),
		os.WriteFile(filepath.Join(dir, "catalog", "hive.properties"), fmt.Appendf(nil, catalogSettings, dir), 0o600),
	)
	if err != nil {
		return nil, fmt.Errorf("configuring Trino: %w", err)
	}
	proc, err := process.Start(filepath.Join(dir, "log"), isolatedEnvironment(), filepath.Join(prefix, "bin", "java"),
		"-Xmx2g", "-XX:+UseG1GC", "-Djdk.attach.allowAttachSelf=true", "-Dconfig="+filepath.Join(dir, "config.properties"),
		"-Dhttp.proxyHost=127.0.0.1", "-Dhttp.proxyPort=1", "-Dhttps.proxyHost=127.0.0.1", "-Dhttps.proxyPort=1",
		"-cp", filepath.Join(home, "lib", "*"), "io.trino.server.TrinoServer")
	if err != nil {
		return nil, err
	}
	s := &Server{fmt.Sprint("http://127.0.0.1:", ports[0]), proc}
	for {
		_, err := s.Query(ctx, "CREATE SCHEMA IF NOT EXISTS default")
		if err == nil {
			return s, nil
		}
		select {
		case <-proc.Done():
			log, _ := os.ReadFile(filepath.Join(dir, "log"))
			return nil, fmt.Errorf("waiting for Trino: it has ended:\n%s", log)
		case <-ctx.Done():
			return nil, errors.Join(fmt.Errorf("waiting for Trino: %w (last: %w)", ctx.Err(), err), s.Close())
		case <-time.After(time.Second):
		}
	}
}

// Close ends the server.
func (s *Server) Close() error { return s.proc.Kill() }

// page is one response of Trino's client protocol.
type page struct {
	NextURI string `json:"nextUri"`
	Columns []struct {
		Name string `json:"name"`
	} `json:"columns"`
	Data  [][]any `json:"data"`
	Error *struct {
		Message string `json:"message"`
	} `json:"error"`
}

// Query runs one statement, and returns its rows by column name, with the values as in JSON.
func (s *Server) Query(ctx context.Context, statement string) (rows []map[string]any, err error) {
	for method, url := http.MethodPost, s.url+"/v1/statement"; url != ""; method, statement = http.MethodGet, "" {
		p, err := request(ctx, method, url, statement)
		if err != nil {
			return nil, fmt.Errorf("querying Trino: %w", err)
		}
		for _, values := range p.Data {
			row := map[string]any{}
			for i, column := range p.Columns {
				row[column.Name] = values[i]
			}
			rows = append(rows, row)
		}
		url = p.NextURI
	}
	return rows, nil
}

func request(ctx context.Context, method, url, body string) (p page, err error) {
	r, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return p, err
	}
	r.Header = http.Header{"X-Trino-User": {"analyst"}, "X-Trino-Catalog": {"hive"}, "X-Trino-Schema": {"default"}}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return p, err
	}
	defer func() { _ = response.Body.Close() }()
	if err := json.NewDecoder(response.Body).Decode(&p); err != nil {
		return p, fmt.Errorf("HTTP %d: %w", response.StatusCode, err)
	}
	if p.Error != nil {
		return p, errors.New(p.Error.Message)
	}
	return p, nil
}
