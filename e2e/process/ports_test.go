package process_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/process"
)

// manyPorts is so large that two random samples of the 10,000 ports overlap, and leaves room for other packages' tests.
const manyPorts = 400

func TestFreePortsAreDistinct(t *testing.T) {
	seen := map[int]bool{}
	for range manyPorts / 20 { // the ports of the calls before are free again, but must not be returned twice
		ports, err := process.FreePorts(20)
		require.NoError(t, err)
		for _, port := range ports {
			seen[port] = true
			require.GreaterOrEqual(t, port, 20000)
			require.Less(t, port, 30000)
		}
	}
	require.Len(t, seen, manyPorts)
}

// go test runs several packages at once, each in a process of its own.
func TestAnotherProcessGetsOtherPorts(t *testing.T) {
	ours, err := process.FreePorts(manyPorts)
	require.NoError(t, err)
	if taken := os.Getenv("TAKEN_PORTS"); taken != "" {
		var theirs []int
		require.NoError(t, json.Unmarshal([]byte(taken), &theirs))
		for _, port := range ours {
			require.NotContains(t, theirs, port)
		}
		return
	}

	taken, err := json.Marshal(ours)
	require.NoError(t, err)
	other := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	other.Env = append(os.Environ(), "TAKEN_PORTS="+string(taken))
	output, err := other.CombinedOutput()
	require.NoError(t, err, string(output))
}
