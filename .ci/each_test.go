package ci_test

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEachTargetRunsAndOneFailureFailsTheCheck(t *testing.T) {
	r := newRepository(t)
	r.write("Makefile", "good:\n\ttrue\nbad:\n\tfalse\n")

	out, err := r.script("each", "bad", "good").Output()

	var failed *exec.ExitError
	require.ErrorAs(t, err, &failed)
	require.Equal(t, 1, failed.ExitCode())
	require.Regexp(t, `== summary\nbad +FAILED +\d+ s\ngood +passed +\d+ s\ntotal +\d+ s\n$`, string(out))
	require.NoError(t, r.script("each", "good").Run())
}
