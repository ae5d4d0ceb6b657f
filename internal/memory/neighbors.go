package memory

import (
	"io/fs"
	"path"
	"strconv"
	"strings"
)

// usedByOthers returns the memory that the other processes of the container hold, or 0 if that is unknown. root is
// the root of the file system. Cached files do not count, because the kernel drops them before it kills a process.
func usedByOthers(root fs.FS) int64 {
	own := field(root, "proc/self/status", "RssAnon:") << 10
	groups, _ := fs.ReadFile(root, "proc/self/cgroup") // only Linux has the file
	for line := range strings.Lines(string(groups)) {
		var mount, name string
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controller, group, _ := strings.Cut(rest, ":")
		switch controller {
		case "": // cgroup v2
			mount = "sys/fs/cgroup"
			name = "anon"
		case "memory":
			mount = "sys/fs/cgroup/memory"
			name = "total_rss"
		default:
			continue
		}
		// A container without a cgroup namespace sees the host's path, but has its own group at the mount point.
		for _, dir := range []string{path.Join(mount, group), mount} {
			if all := field(root, path.Join(dir, "memory.stat"), name); all > 0 {
				return max(0, all-own)
			}
		}
	}
	return 0
}

// field returns the number that follows a name at the start of a line, or 0.
func field(root fs.FS, file, name string) int64 {
	text, _ := fs.ReadFile(root, file) // a missing file has no lines
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) > 1 && words[0] == name {
			n, _ := strconv.ParseInt(words[1], 10, 64) // 0 if it is no number
			return n
		}
	}
	return 0
}
