package memory

import (
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestTheBudgetIsTheLowestLimit(t *testing.T) {
	const mib = 1 << 20
	const shared = "the container's limit, less 900 MiB that its other processes use"
	for name, c := range map[string]struct {
		limits
		want Budget
	}{
		"a job":            {limits{1843 * mib, 2048 * mib, 8000 * mib, unlimited, 5 * mib}, Budget{1843 * mib, "GOMEMLIMIT"}},
		"beside a replica": {limits{1843 * mib, 2048 * mib, 8000 * mib, unlimited, 900 * mib}, Budget{1148 * mib, shared}},
		"a container":      {limits{unlimited, 20, 80, unlimited, 0}, Budget{20, "the container's limit"}},
		"a machine":        {limits{unlimited, unlimited, 80, unlimited, 900 * mib}, Budget{80, "the machine's memory"}},
		"swap":             {limits{160, unlimited, 80, unlimited, 0}, Budget{160, "GOMEMLIMIT"}},
		"ulimit":           {limits{unlimited, 20, 80, 10, 0}, Budget{10, "what ulimit -v leaves"}},
	} {
		require.Equal(t, c.want, c.budget(), name)
	}
}

func filesOf(groups, dir, stat string) fstest.MapFS {
	return fstest.MapFS{
		"proc/self/status":                     {Data: []byte("VmRSS:\t 9 kB\nRssAnon:\t 1 kB\n")},
		"proc/self/cgroup":                     {Data: []byte(groups)},
		"sys/fs/cgroup" + dir + "/memory.stat": {Data: []byte(stat)},
	}
}

func TestOtherProcessesUseTheAnonymousMemoryOfTheGroup(t *testing.T) {
	const v1, v2 = "cache 9000\nrss 7\ntotal_rss 5024\n", "anon_thp 7\nanon 5024\nfile 9000\n"
	for name, files := range map[string]fstest.MapFS{
		"v2 in a container": filesOf("0::/\n", "", v2),
		"v2 on a host":      filesOf("0::/a/b\n", "/a/b", v2),
		"v1 in a container": filesOf("5:cpu:/x\n4:memory:/a/b\n0::/\n", "/memory", v1),
		"v1 on a host":      filesOf("4:memory:/a/b\n", "/memory/a/b", v1),
	} {
		require.EqualValues(t, 4000, usedByOthers(files), name)
	}
	require.Zero(t, usedByOthers(fstest.MapFS{}))
}

func FuzzUsedByOthers(f *testing.F) {
	f.Add("0::/\n", "anon 5\nanon")
	f.Fuzz(func(t *testing.T, groups, stat string) {
		require.GreaterOrEqual(t, usedByOthers(filesOf(groups, "", stat)), int64(0))
	})
}
