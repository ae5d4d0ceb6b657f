package broker

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"deliverystat/e2e/external/maven"
)

//go:embed pom.xml
var project embed.FS

// Jars returns the class path of Kafka, after Maven has fetched its jars if they
// were missing.
func Jars(ctx context.Context) (string, error) {
	cache, err := CacheDir()
	if err != nil {
		return "", err
	}
	return maven.Build(ctx, cache, "kafka", project)
}

// CacheDir returns e2e/.cache of the module that the working directory belongs
// to, made if it is missing. It holds what may be fetched or made again at any
// time, and the logs of failed tests.
func CacheDir() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", fmt.Errorf("finding the module: %w", err)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			break
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return "", errors.New("finding the module: no go.mod above the working directory")
		}
		dir = parent
	}
	cache := filepath.Join(dir, "e2e", ".cache")
	if err := os.MkdirAll(cache, 0o750); err != nil {
		return "", fmt.Errorf("making the cache: %w", err)
	}
	return cache, nil
}
