//go:build chaos

package chaos_test

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/chaos"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/process"
	"deliverystat/e2e/replica"
)

// damages are what a disk may do to a file.
var damages = []func(content []byte) []byte{
	func(content []byte) []byte { return content[:len(content)/2] },
	func(content []byte) []byte {
		for i := len(content) / 3; i < len(content); i += 4096 {
			content[i] ^= 0xff
		}
		return content
	},
	func([]byte) []byte { return nil },
}

func killAndDamage(r *rig, s chaos.Step) {
	target := r.replicas[s.Target]
	r.kill(target)
	files := r.files(target)
	require.Greater(r.T, len(files), partitions, "files on the disk")
	for _, path := range files {
		if filepath.Base(path) == trust { // else all would be read again at once
			continue
		}
		content, err := os.ReadFile(path)
		require.NoError(r.T, err)
		require.NoError(r.T, os.WriteFile(path, damages[s.Variant%len(damages)](content), 0o600))
	}
	require.NoError(r.T, target.Start())
}

// trust is the file beside a state store that holds the boot ID.
const trust = "trust"

// losePower kills a replica together with its machine, whose disk has kept some files as they
// were before.
func losePower(r *rig, s chaos.Step) {
	target := r.replicas[s.Target]
	older := map[string][]byte{}
	for _, path := range r.files(target) {
		if content, err := os.ReadFile(path); err == nil { // else it is gone already
			older[path] = content
		}
	}
	r.calm(s.Lasts)
	r.kill(target)
	lost := 0
	for i, path := range r.files(target) {
		content, existed := older[path]
		switch {
		case filepath.Base(path) == trust:
			require.NoError(r.T, os.WriteFile(path, []byte("the start before"), 0o600))
		case !existed && (i+s.Variant)%3 == 0:
			require.NoError(r.T, os.WriteFile(path, nil, 0o600))
			lost++
		case existed && (i+s.Variant)%2 == 0:
			require.NoError(r.T, os.WriteFile(path, content, 0o600))
			lost++
		}
	}
	require.Positive(r.T, lost, "files that the disk has forgotten")
	require.NoError(r.T, target.Start())
}

// files lists what a replica has stored.
func (r *rig) files(one *replica.Replica) []string {
	r.T.Helper()
	var files []string
	require.NoError(r.T, filepath.WalkDir(one.StateDir(), func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files = append(files, path)
		}
		return err
	}))
	return files
}

// disk mounts a small file system of its own for a replica, so that it can be filled. Without the permission
// to mount it returns "", and the disk is never filled.
func disk(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if out, err := exec.Command("mount", "-t", "tmpfs", "-o", "size=128m", "tmpfs", dir).CombinedOutput(); err != nil {
		t.Logf("no disk will be full: only root may mount a small one: %v: %s", err, out)
		return ""
	}
	t.Cleanup(func() { require.NoError(t, exec.Command("umount", dir).Run()) })
	return dir
}

// fillDisk fills a replica's disk, and frees it when the replica has noticed.
func fillDisk(r *rig, s chaos.Step) {
	if r.disks[s.Target] == "" {
		r.T.Log("left out: there is no small disk")
		return
	}
	target := r.replicas[s.Target]
	noticed := r.logged(target, "no space left on device")
	ballast := filepath.Join(r.disks[s.Target], "ballast")
	require.NoError(r.T, fill(ballast))
	harness.Eventually(r.T, "replica "+target.Name+" cannot write", func() (string, bool) {
		n := r.logged(target, "no space left on device")
		return strconv.Itoa(n), n > noticed
	})
	r.calm(s.Lasts)
	require.NoError(r.T, os.Remove(ballast))
}

// fill writes a file until nothing more fits.
func fill(path string) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	for size := 1 << 20; size > 0 && err == nil; {
		if _, err = f.Write(make([]byte, size)); errors.Is(err, syscall.ENOSPC) {
			size, err = size/2, nil
		}
	}
	return errors.Join(err, f.Close())
}

// logged counts how often the log of a replica has text.
func (r *rig) logged(one *replica.Replica, text string) int {
	r.T.Helper()
	log, err := os.ReadFile(one.LogFile())
	require.NoError(r.T, err)
	return strings.Count(string(log), text)
}

// exhaustFiles leaves a replica without connections, and does not let it open new
// ones, nor files.
func exhaustFiles(r *rig, s chaos.Step) {
	target := r.replicas[s.Target]
	relax, err := target.Process().Limit(r.T.Context(), process.Files, 3)
	require.NoError(r.T, err)
	r.cut()
	r.calm(s.Lasts)
	require.NoError(r.T, relax())
}

// exhaustMemory denies a replica further memory. At the latest, a request for a profile then crashes it.
func exhaustMemory(r *rig, s chaos.Step) {
	target := r.replicas[s.Target]
	_, err := target.Process().Limit(r.T.Context(), process.Data, 1<<20)
	require.NoError(r.T, err)
	harness.Eventually(r.T, "replica "+target.Name+" has died", func() (string, bool) {
		_, _ = target.GetAdmin(r.T.Context(), "/debug/pprof/heap") // there is no response
		return "it lives", !target.Process().Running()
	})
	r.kills++
	require.NoError(r.T, target.Start())
}
