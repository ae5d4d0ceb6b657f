package command_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/internal/command"
	"deliverystat/cmd/internal/config"
)

func TestADurationMeansAgoWhateverItsSign(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, text := range []string{"36h", "-36h", "+36h", "-1d12h", " 1.5d "} {
			require.Equal(t, 36*time.Hour, time.Since(command.ParseTime("since", text, &config.Problems{})), text)
		}
	})
}
