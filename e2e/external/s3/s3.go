// Package s3 runs a real S3 server: SeaweedFS, which needs no container.
package s3

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"deliverystat/e2e/process"
)

// The access key that may do everything, and its secret.
const (
	Key    = "books"
	Secret = "swordfish"
)

// ErrMissing means that SeaweedFS is neither installed nor installable.
var ErrMissing = errors.New("no SeaweedFS")

// Server is a running server. It listens on loopback only.
type Server struct {
	URL    string
	Client *minio.Client // logged in with Key
	proc   *process.Process
}

// Start starts a server with everything in dir, and waits until it responds. install is the path of the script
// of that name.
func Start(ctx context.Context, install, dir string) (*Server, error) {
	var stderr bytes.Buffer
	find := exec.CommandContext(ctx, install)
	find.Stderr = &stderr
	weed, err := find.Output()
	if err != nil {
		return nil, fmt.Errorf("%w: %s", ErrMissing, strings.TrimSpace(stderr.String()))
	}
	identities := fmt.Sprintf(`{"identities":[{"name":"all","credentials":[{"accessKey":%q,"secretKey":%q}],"actions":["Admin","Read","Write","List"]}]}`, Key, Secret)
	if err := os.WriteFile(filepath.Join(dir, "identities.json"), []byte(identities), 0o600); err != nil {
		return nil, fmt.Errorf("writing the identities of S3: %w", err)
	}
	// SeaweedFS would choose its own ports, and sockets in /tmp, for those that are not set.
	names := []string{
		"master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc", "s3.port", "s3.port.grpc",
	}
	ports, err := process.FreePorts(len(names))
	if err != nil {
		return nil, err
	}
	args := []string{
		strings.TrimSpace(string(weed)), "-logtostderr", "server", "-dir=" + dir, "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
		"-master.telemetry=false", "-master.volumeSizeLimitMB=64", "-volume.max=20", "-filer", "-filer.localSocket=" + filepath.Join(dir, "filer"),
		"-s3", "-s3.config=" + filepath.Join(dir, "identities.json"), "-s3.localSocket=" + filepath.Join(dir, "s3"), "-s3.port.iceberg=0",
	}
	for i, name := range names {
		args = append(args, "-"+name+"="+strconv.Itoa(ports[i]))
	}
	proc, err := process.Start(filepath.Join(dir, "log"), nil, args...)
	if err != nil {
		return nil, err
	}
	address := "127.0.0.1:" + strconv.Itoa(ports[6])
	client, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4(Key, Secret, ""), Region: "us-east-1", MaxRetries: 1})
	if err != nil {
		return nil, errors.Join(err, proc.Kill())
	}
	s := &Server{"http://" + address, client, proc}
	for {
		_, err := client.ListBuckets(ctx)
		if err == nil {
			return s, nil
		}
		select {
		case <-proc.Done():
			return nil, fmt.Errorf("waiting for S3: it has ended, see %s", filepath.Join(dir, "log"))
		case <-ctx.Done():
			return nil, errors.Join(fmt.Errorf("waiting for S3: %w (last: %w)", ctx.Err(), err), s.Close())
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// Login returns the variables by which all tools log in with Key.
func (s *Server) Login() []string {
	return []string{
		"AWS_ENDPOINT_URL_S3=" + s.URL, "AWS_ACCESS_KEY_ID=" + Key, "AWS_SECRET_ACCESS_KEY=" + Secret, "AWS_EC2_METADATA_DISABLED=true",
	}
}

// Close kills the server. Its folder stays.
func (s *Server) Close() error { return s.proc.Kill() }
