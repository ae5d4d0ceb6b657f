package profile_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
)

func TestTheProfileOfASourceIsCheckedWithTheDeployments(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		clitest.WriteFile(t, filepath.Join(dir, name), text)
		return filepath.Join(dir, name)
	}
	shop := write("shop.yaml", "name: shop\nlifecycle: [{name: PLACED}, {name: IN_LOCKER}, {name: DONE, terminal: true}]\n")
	carrier := write("carrier.yaml", "name: carrier\naliases: {LKR_IN: IN_LOCKER}\nevent: {delivery_id: ref, status: scan, occurred_at: at}\n")
	scans := write("scans.jsonl", `{"ref":"A","scan":"LKR_IN","at":"2026-11-30T10:00:00Z"}`+"\n"+`{"ref":"B","scan":"DONE","at":"2026-11-30T10:00:00Z"}`)

	got := clitest.Invoke(t, "profile", "check", carrier, "--profile", shop, "--sample", scans, "--fail-on-unknown")
	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "IN_LOCKER, also LKR_IN\n")
	require.NotContains(t, got.Stdout, "DELIVERING", "the built-in statuses do not apply")
	require.Contains(t, got.Stdout, "A IN_LOCKER at")
	require.Contains(t, got.Stdout, "B DONE at")

	got = clitest.Invoke(t, "profile", "check", carrier, "--profile=built-in")
	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stdout, "carrier.yaml:2: alias LKR_IN maps to IN_LOCKER, which is not a status")

	got = clitest.Invoke(t, "profile", "check", "korean", "--profile", write("broken.yaml", "name: broken\nlifecycle: []\n"))
	require.Equal(t, 2, got.Code)
	require.Contains(t, got.Stderr, "--profile: ")

	batches := write("batches.yaml", "name: batches\nevent: {events: items}\n")
	for _, command := range [][]string{{"profile", "check", batches}, {"topics", "check", "--kafka-brokers=127.0.0.1:1"}} {
		got = clitest.Invoke(t, append(command, "--profile", batches)...)
		require.Equal(t, 2, got.Code)
		require.Contains(t, got.Stderr, "which only a source supports")
	}

	got = clitest.Invoke(t, "topics", "check", "--kafka-brokers=127.0.0.1:1", "--sources=orders,scans="+carrier)
	require.Equal(t, 2, got.Code)
	require.Contains(t, got.Stderr, "carrier.yaml:2: alias LKR_IN maps to IN_LOCKER")
}
