//go:build kubernetes

package kubernetes_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"deliverystat/e2e/external/broker"
)

const (
	envDir    = "DELIVERYSTAT_KUBERNETES_DIR" // of the cluster's files; set only in the namespaces of the cluster
	envBinary = "E2E_BINARY"                  // a binary to test in place of the release image
)

func TestMain(m *testing.M) {
	if os.Getenv(envDir) != "" {
		os.Exit(m.Run())
	}
	if err := enter(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// enter prepares what needs a network, and runs this program again in a cluster.
func enter(ctx context.Context) (err error) {
	if _, err := broker.Jars(ctx); err != nil {
		return err
	}
	if _, err := output(ctx, installS3); err != nil {
		return err
	}
	programs, err := output(ctx, "./build")
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "deliverystat-kubernetes-")
	if err != nil {
		return fmt.Errorf("making a folder for the cluster: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, keepLogs(dir))
		}
		err = errors.Join(err, os.RemoveAll(dir))
	}()
	bin := filepath.Join(dir, "bin") + string(filepath.Separator)
	if err := build(ctx, bin, filepath.Join(dir, "image")); err != nil {
		return err
	}
	if _, err := output(ctx, "./previous", filepath.Join(dir, "previous")); err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("finding this program: %w", err)
	}
	cmd := exec.CommandContext(ctx, "./cluster", append([]string{programs, dir, self}, os.Args[1:]...)...)
	cmd.Env = append(os.Environ(), envDir+"="+dir, "PATH="+bin+string(filepath.ListSeparator)+os.Getenv("PATH"))
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("running the cluster: %w", err)
	}
	return nil
}

// build puts the programs of the tests into the folder bin, and the release image into the folder image.
func build(ctx context.Context, bin, image string) error {
	if _, err := output(ctx, "go", "build", "-o", bin, "./pause", "./dbclient"); err != nil {
		return err
	}
	if binary := os.Getenv(envBinary); binary != "" {
		_, err := output(ctx, "cp", binary, filepath.Join(bin, "deliverystat"))
		return err
	}
	if _, err := output(ctx, "go", "build", "-o", bin, "../../cmd/deliverystat"); err != nil {
		return err
	}
	_, err := output(ctx, "env", "ARCHITECTURES="+runtime.GOARCH, "../../deploy/image/build", image)
	return err
}

// output runs a program and returns what it printed.
func output(ctx context.Context, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("running %s: %w", name, err)
	}
	return strings.TrimSpace(string(out)), nil
}

// keepLogs copies the logs of the cluster and of its pods to where those of
// failed tests are.
func keepLogs(from string) error {
	cache, err := broker.CacheDir()
	if err != nil {
		return err
	}
	to := filepath.Join(cache, "failed")
	if err := os.MkdirAll(to, 0o750); err != nil {
		return fmt.Errorf("keeping the logs of the cluster: %w", err)
	}
	for _, pattern := range []string{"*.log", "*/kafka-1/log", "podlogs/*/*/*.log"} {
		logs, _ := filepath.Glob(filepath.Join(from, pattern))
		for _, log := range logs {
			text, err := os.ReadFile(log)
			if err != nil {
				return fmt.Errorf("keeping the logs of the cluster: %w", err)
			}
			name := "kubernetes" + strings.ReplaceAll(strings.TrimPrefix(log, from), "/", "-")
			if err := os.WriteFile(filepath.Join(to, name), text, 0o600); err != nil {
				return fmt.Errorf("keeping the logs of the cluster: %w", err)
			}
		}
	}
	return nil
}
