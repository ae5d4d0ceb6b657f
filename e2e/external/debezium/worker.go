package debezium

import (
	"bytes"
	"context"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/external/maven"
	"deliverystat/e2e/process"
)

//go:embed worker/pom.xml debezium/pom.xml
var projects embed.FS

// Worker is a Kafka Connect cluster of one worker. It keeps its address over
// restarts, and its connectors and offsets in Kafka.
type Worker struct {
	URL string // of its REST API
	// FlushInterval is how often offsets are stored, from the next start on. By default they are practically
	// stored only when a connector stops, so that a worker that was killed repeats events.
	FlushInterval time.Duration

	config string
	dir    string
	argv   []string
	env    []string
	proc   *process.Process
}

// New prepares a worker that stores its state in topics whose names begin with name. Connectors find env in
// ${env:…}.
func New(ctx context.Context, dir, brokers, name string, env ...string) (*Worker, error) {
	cache, err := broker.CacheDir()
	if err != nil {
		return nil, err
	}
	classPaths := map[string]string{}
	for _, project := range []string{"worker", "debezium"} {
		files, err := fs.Sub(projects, project)
		if err != nil {
			return nil, fmt.Errorf("reading the project %s: %w", project, err)
		}
		if classPaths[project], err = maven.Build(ctx, cache, "connect-"+project, files); err != nil {
			return nil, err
		}
	}
	ports, err := process.FreePorts(1)
	if err != nil {
		return nil, err
	}
	w := &Worker{URL: fmt.Sprintf("http://127.0.0.1:%d", ports[0]), FlushInterval: time.Hour, dir: dir, env: env}
	// The plugin folder holds a folder for each plugin.
	_, jars, _ := strings.Cut(classPaths["debezium"], string(filepath.ListSeparator))
	plugins := filepath.Join(dir, "plugins")
	if err := os.MkdirAll(plugins, 0o750); err != nil {
		return nil, fmt.Errorf("making the plugin folder: %w", err)
	}
	if err := os.Symlink(filepath.Dir(jars), filepath.Join(plugins, "debezium")); err != nil {
		return nil, fmt.Errorf("adding the plugin: %w", err)
	}
	w.config = properties(brokers, name, w.URL, plugins)
	w.argv = []string{
		"java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + dir, "-cp", classPaths["worker"],
		"org.apache.kafka.connect.cli.ConnectDistributed", w.configFile(),
	}
	return w, nil
}

func (w *Worker) configFile() string { return filepath.Join(w.dir, "worker.properties") }

// properties configures a worker.
func properties(brokers, name, url, plugins string) string {
	lines := []string{
		"bootstrap.servers=" + brokers, "group.id=" + name + "connect", "listeners=" + url,
		"plugin.path=" + plugins, "plugin.discovery=SERVICE_LOAD",
		"key.converter=org.apache.kafka.connect.json.JsonConverter",
		"value.converter=org.apache.kafka.connect.json.JsonConverter",
		"config.providers=env", "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider",
		"offset.storage.partitions=1", "status.storage.partitions=1",
	}
	for _, kept := range []string{"config", "offset", "status"} {
		lines = append(lines, kept+".storage.topic="+name+"connect-"+kept, kept+".storage.replication.factor=1")
	}
	return strings.Join(lines, "\n") + "\n"
}

// Start starts the worker, for the first time or again, and waits for its REST API.
func (w *Worker) Start(ctx context.Context) error {
	config := fmt.Sprintf("%soffset.flush.interval.ms=%d\n", w.config, w.FlushInterval.Milliseconds())
	if err := os.WriteFile(w.configFile(), []byte(config), 0o600); err != nil {
		return fmt.Errorf("writing the configuration of the worker: %w", err)
	}
	proc, err := process.Start(w.LogFile(), w.env, w.argv...)
	if err != nil {
		return err
	}
	w.proc = proc
	pause := time.NewTicker(100 * time.Millisecond)
	defer pause.Stop()
	for {
		_, err := w.Do(ctx, http.MethodGet, "/connectors", nil)
		if err == nil {
			return nil
		}
		if !proc.Running() {
			return fmt.Errorf("the worker ended with code %d: see %s", proc.ExitCode(), w.LogFile())
		}
		select {
		case <-pause.C:
		case <-ctx.Done():
			return fmt.Errorf("waiting for the worker: %w (last: %w)", ctx.Err(), err)
		}
	}
}

// Kill ends the worker at once.
func (w *Worker) Kill() error {
	if w.proc == nil {
		return nil
	}
	return w.proc.Kill()
}

// LogFile returns the file with the worker's output.
func (w *Worker) LogFile() string { return filepath.Join(w.dir, "worker.log") }

// Do sends a request to the REST API and returns the response body. A status of 300 or more is an error.
func (w *Worker) Do(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, w.URL+path, bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("asking the worker: %w", err)
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, fmt.Errorf("asking the worker: %w", err)
	}
	defer func() { _ = response.Body.Close() }()
	content, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s %s: %s: %s", method, path, response.Status, content)
	}
	return content, err
}

// Running reports whether a connector and its one task run, and what is known of
// them.
func (w *Worker) Running(ctx context.Context, connector string) (state string, running bool) {
	content, err := w.Do(ctx, http.MethodGet, "/connectors/"+connector+"/status", nil)
	if err != nil {
		return err.Error(), false
	}
	var status struct {
		Connector struct {
			State string `json:"state"`
		} `json:"connector"`
		Tasks []struct {
			State string `json:"state"`
		} `json:"tasks"`
	}
	if err := json.Unmarshal(content, &status); err != nil {
		return errors.Join(err, errors.New(string(content))).Error(), false
	}
	return string(content), status.Connector.State == "RUNNING" && len(status.Tasks) == 1 && status.Tasks[0].State == "RUNNING"
}
