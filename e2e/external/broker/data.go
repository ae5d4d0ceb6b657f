package broker

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// segment returns the file with the records of a small partition on the first node.
func (c *Cluster) segment(topic string, partition int32) string {
	return filepath.Join(c.nodes[0].data(), fmt.Sprint(topic, "-", partition), "00000000000000000000.log")
}

// LogBytes returns the size of a partition that has one segment, on the first node.
func (c *Cluster) LogBytes(topic string, partition int32) (int64, error) {
	info, err := os.Stat(c.segment(topic, partition))
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// Truncate cuts a partition of the stopped first node to 0, or to an earlier result of [Cluster.LogBytes]. The node then
// returns like an outdated replica after an unclean election.
func (c *Cluster) Truncate(topic string, partition int32, bytes int64) error {
	segment := c.segment(topic, partition)
	files, err := filepath.Glob(filepath.Join(filepath.Dir(segment), "*"))
	for _, file := range files {
		if isIndex(file) || strings.HasSuffix(file, ".snapshot") {
			err = errors.Join(err, os.Remove(file))
		}
	}
	return errors.Join(err, os.Truncate(segment, bytes))
}

// isIndex reports whether Kafka rebuilds a file from the records. An index of a running node has 10 MB.
func isIndex(file string) bool {
	return strings.HasSuffix(file, ".index") || strings.HasSuffix(file, ".timeindex")
}

// Backup pauses the running nodes, and copies their data as a snapshot of all disks would.
func (c *Cluster) Backup() (err error) {
	for _, n := range c.nodes {
		err = errors.Join(err, n.proc.Signal(syscall.SIGSTOP))
	}
	for _, n := range c.nodes {
		err = errors.Join(err, copyWithoutIndexes(n.data(), n.backup()))
	}
	for _, n := range c.nodes {
		err = errors.Join(err, n.proc.Signal(syscall.SIGCONT))
	}
	return err
}

// Restore kills all nodes, and starts them with the data of [Cluster.Backup]. It does not wait until they serve.
func (c *Cluster) Restore() error {
	err := c.Close()
	for i, n := range c.nodes {
		err = errors.Join(err, os.RemoveAll(n.data()), os.Rename(n.backup(), n.data()), c.StartNode(i+1))
	}
	return err
}

func (n *node) backup() string { return filepath.Join(n.dir, "backup") }

func copyWithoutIndexes(from, to string) error {
	return fs.WalkDir(os.DirFS(from), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || isIndex(name):
			return err
		case entry.IsDir():
			return os.Mkdir(filepath.Join(to, name), 0o750)
		}
		data, err := os.ReadFile(filepath.Join(from, name))
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(to, name), data, 0o600)
	})
}
