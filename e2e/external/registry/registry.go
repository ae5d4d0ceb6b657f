// Package registry runs a real schema registry, Apicurio, and writes records as Kafka
// Connect does with a converter that uses it.
package registry

import (
	"bufio"
	"bytes"
	"context"
	"embed"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/external/maven"
	"deliverystat/e2e/process"
)

//go:embed pom.xml src
var project embed.FS

// Registry is a schema registry that keeps its schemas on disk, so that it can be
// restarted.
type Registry struct {
	dir, app  string
	classPath string
	port      int
	process   *process.Process
}

// New unpacks a registry into dir. It does not start it.
func New(ctx context.Context, dir string) (*Registry, error) {
	cache, err := broker.CacheDir()
	if err != nil {
		return nil, err
	}
	classPath, err := maven.Build(ctx, cache, "registry", project)
	if err != nil {
		return nil, err
	}
	lib := filepath.Dir(classPath[strings.LastIndexByte(classPath, filepath.ListSeparator)+1:])
	archives, err := filepath.Glob(filepath.Join(lib, "apicurio-registry-app-*.tar.gz"))
	if err != nil || len(archives) != 1 {
		return nil, fmt.Errorf("looking for the registry in %s: found %v", lib, archives)
	}
	if out, err := exec.CommandContext(ctx, "tar", "-xzf", archives[0], "-C", dir).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("unpacking the registry: %w\n%s", err, out)
	}
	apps, err := filepath.Glob(filepath.Join(dir, "apicurio-registry-app-*-runner.jar"))
	if err != nil || len(apps) != 1 {
		return nil, fmt.Errorf("looking for the registry in %s: found %v", dir, apps)
	}
	ports, err := process.FreePorts(1)
	if err != nil {
		return nil, err
	}
	return &Registry{dir: dir, app: apps[0], classPath: classPath, port: ports[0]}, nil
}

// URL returns the address of the API that is Confluent's.
func (r *Registry) URL() string { return r.address() + "/apis/ccompat/v6" }

func (r *Registry) address() string { return "http://127.0.0.1:" + strconv.Itoa(r.port) }

// Start starts the registry and waits until it responds.
func (r *Registry) Start(ctx context.Context) (err error) {
	r.process, err = process.Start(filepath.Join(r.dir, "registry.log"), []string{
		"QUARKUS_HTTP_HOST=127.0.0.1", "HTTP_PORT=" + strconv.Itoa(r.port), "REGISTRY_DATASOURCE_URL=jdbc:h2:file:" + filepath.Join(r.dir, "schemas"),
	}, "java", "-Xms64m", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-jar", r.app)
	if err != nil {
		return err
	}
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	for {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, r.URL()+"/subjects", nil)
		if err != nil {
			return fmt.Errorf("asking the registry: %w", err)
		}
		if response, err := http.DefaultClient.Do(request); err == nil {
			_ = response.Body.Close() // nobody reads it
			if response.StatusCode == http.StatusOK {
				return nil
			}
		}
		select {
		case <-ticker.C:
		case <-r.process.Done():
			return errors.New("the registry ended: see " + filepath.Join(r.dir, "registry.log"))
		case <-ctx.Done():
			return fmt.Errorf("waiting for the registry: %w", ctx.Err())
		}
	}
}

// Stop ends the registry. It keeps its schemas.
func (r *Registry) Stop(ctx context.Context) error { return r.process.Stop(ctx) }

// Record is a record of a topic. Key and value are nil for none.
type Record struct {
	Topic      string
	Key, Value []byte
}

// ToAvro returns records in Avro that are in the JSON of Connect's own converter with
// schemas.
func (r *Registry) ToAvro(ctx context.Context, records []Record) ([]Record, error) {
	var in, stderr bytes.Buffer
	for _, record := range records {
		fmt.Fprintf(&in, "%s\t%s\t%s\n", record.Topic, base64.StdEncoding.EncodeToString(record.Key), base64.StdEncoding.EncodeToString(record.Value))
	}
	convert := exec.CommandContext(ctx, "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", r.classPath, "Convert", r.address()+"/apis/registry/v2")
	convert.Stdin, convert.Stderr = &in, &stderr
	out, err := convert.Output()
	if err != nil {
		return nil, fmt.Errorf("converting to Avro: %w\n%s", err, stderr.String())
	}
	converted := make([]Record, 0, len(records))
	lines := bufio.NewScanner(bytes.NewReader(out))
	lines.Buffer(nil, 4<<20)
	for lines.Scan() {
		key, value, _ := strings.Cut(lines.Text(), "\t")
		record := Record{Topic: records[len(converted)].Topic}
		for to, text := range map[*[]byte]string{&record.Key: key, &record.Value: value} {
			if text == "" {
				continue
			}
			if *to, err = base64.StdEncoding.DecodeString(text); err != nil {
				return nil, fmt.Errorf("reading what was converted: %w", err)
			}
		}
		converted = append(converted, record)
	}
	if len(converted) != len(records) {
		return nil, fmt.Errorf("%d of %d records were converted\n%s", len(converted), len(records), stderr.String())
	}
	return converted, nil
}
