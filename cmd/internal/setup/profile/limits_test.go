package profile_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func TestAnExcelSerialDateIsNamed(t *testing.T) {
	sample := filepath.Join(t.TempDir(), "events.csv")
	for _, date := range []string{"46380", "46380.4270833333", "46380,5"} {
		clitest.WriteFile(t, sample, "delivery_id;status;occurred_at\nD-1;CREATED;"+date+"\n")
		got := clitest.Invoke(t, "profile", "check", "built-in", "--sample="+sample)
		require.Equal(t, 1, got.Code)
		require.Contains(t, got.Stdout, `"`+date+`" looks like an Excel serial date (days since 1900): format the column as`)
	}
}

func TestANoBreakSpaceIsNamed(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file.yaml")
	for _, text := range []string{"# a\u00a0note\nlog-level:\u00a0info\n", "log:\n\u00a0\u00a0level: info\n", "\nstate-dir: state\u00a0\n"} {
		clitest.WriteFile(t, file, text)
		got := clitest.Invoke(t, "profile", "check", "built-in", "--config="+file)
		require.Equal(t, 2, got.Code)
		require.Contains(t, got.Stderr, file+":2: the line contains a no-break space (U+00A0)")
	}
	clitest.WriteFile(t, file, "# a \u00a0note\nstate-dir: \"state\u00a0\"\n")
	require.Equal(t, 0, clitest.Invoke(t, "profile", "check", "built-in", "--config="+file).Code)

	for _, text := range []string{"event:\n\u00a0\u00a0zone: Z\n", "event: {delivery_id: a, occurred_at: b,\n  status: state\u00a0}\n"} {
		clitest.WriteFile(t, file, "name: mine\n"+text)
		require.Contains(t, clitest.Invoke(t, "profile", "check", file).Stdout, file+":3: the line contains a no-break space (U+00A0)")
	}
}

func TestASampleWithoutAnyEventIsNotReadToItsEnd(t *testing.T) {
	testtier.Slow(t)
	sample := filepath.Join(t.TempDir(), "events.jsonl")
	clitest.WriteFile(t, sample, strings.Repeat("{}\n", 100_500))
	got := clitest.Invoke(t, "profile", "check", "built-in", "--sample="+sample)
	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stdout, "100000 records: 0 events")
	require.Contains(t, got.Stderr, "the first 100000 records were all rejected")
}
