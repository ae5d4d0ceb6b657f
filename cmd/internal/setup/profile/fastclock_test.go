package profile_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/kafka/kafkatest"
)

func TestProfileCheckCountsAClosingFromAFastClockAndAsksForTheZone(t *testing.T) {
	sent := time.Now().UTC().Truncate(time.Second)
	closing := clitest.Event("P-1", "DELIVERED", -time.Hour)
	const warning = "closings that are dated beyond --max-future, and count at that limit: 1, the first in "

	brokers := kafkatest.StartBroker(t)
	kafkatest.MakeTopic(t, brokers, "parcels", 1, nil)
	clitest.SendTo(t, brokers, "parcels", closing)
	got := clitest.Invoke(t, "profile", "check", "built-in", "--topic=parcels", "--kafka-brokers="+brokers)
	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout+got.Stderr, warning+"partition 0, offset 0")

	got = clitest.InvokeWithInput(t, fmt.Sprintf("CreateTime:%d\tP-1\t%s\n", sent.UnixMilli(), closing.Value), "profile", "check", "built-in", "--sample=-")
	require.Zero(t, got.Code, got.Stderr)
	require.Contains(t, got.Stdout, "P-1 DELIVERED at "+sent.Add(10*time.Minute).Format(time.RFC3339))
	require.Contains(t, got.Stdout+got.Stderr, warning+"line 1")

	// Without a record timestamp, the file is like an export.
	got = clitest.InvokeWithInput(t, closing.Value+"\n", "profile", "check", "built-in", "--sample=-")
	require.Equal(t, 1, got.Code)
	require.Contains(t, got.Stdout, "future: 1, the first in line 1")
}
