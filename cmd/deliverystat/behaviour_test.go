package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/counting/referencemodel"
	"deliverystat/e2e/behavior"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/replica"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

// asProgram makes the test binary act as the program, so that a replica is a
// process that can be killed.
const asProgram = "TEST_BINARY_AS_DELIVERYSTAT"

// Two processes on a fake broker behave as the model says, whatever is done to
// them.
func TestBehaviour(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	require.NoError(t, err)
	behavior.Run(t, func(t *testing.T, rules referencemodel.Rules) behavior.Harness {
		if !strings.HasSuffix(t.Name(), "/CrashOnTheSameDisk") { // the one crash of the default tier
			testtier.Slow(t)
		}
		t.Parallel()
		d := harness.NewDeploymentOn(t, harness.ClusterAt(kafkatest.StartBroker(t)))
		d.Binary = replica.Binary(self)
		d.Env = []string{asProgram + "=1"}
		return behavior.Start(d, behavior.Config{Partitions: 4, Replicas: 2}, rules)
	})
}
