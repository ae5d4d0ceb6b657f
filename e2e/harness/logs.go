package harness

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"deliverystat/e2e/external/broker"
	"deliverystat/e2e/replica"
)

// KeepLog copies the log file of a program to e2e/.cache/failed, and prints the path of the copy.
func KeepLog(t *testing.T, program, file string) {
	t.Helper()
	keepLog(t.Output(), t.Name()+"-"+program, file)
}

func keepLog(out io.Writer, name, file string) {
	kept, err := copyToCache(name, file)
	if err != nil {
		_, _ = fmt.Fprintln(out, "log not kept:", err)
		return
	}
	_, _ = fmt.Fprintln(out, "log kept:", kept)
}

func copyToCache(name, file string) (string, error) {
	cache, err := broker.CacheDir()
	if err != nil {
		return "", err
	}
	log, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	kept := filepath.Join(cache, "failed", strings.ReplaceAll(name, "/", "-")+".log")
	if err := os.MkdirAll(filepath.Dir(kept), 0o750); err != nil {
		return "", err
	}
	return kept, os.WriteFile(kept, log, 0o600)
}

// showLog prints the end of a replica's log, and keeps the whole log.
func showLog(t *testing.T, r *replica.Replica) {
	t.Helper()
	log, err := os.ReadFile(r.LogFile())
	if err != nil {
		t.Log(err)
		return
	}
	lines := bytes.SplitAfter(log, []byte("\n"))
	t.Logf("end of the log of replica %s:\n%s", r.Name, bytes.Join(lines[max(0, len(lines)-25):], nil))
	KeepLog(t, r.Name, r.LogFile())
}
