package deadletters

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestATimestampBeyondTheLimitOfTheTopicCannotBeKept(t *testing.T) {
	for _, limit := range []string{"message.timestamp.before.max.ms", "message.timestamp.difference.max.ms"} {
		p := &timestampPolicy{"events", map[string]string{"message.timestamp.type": "CreateTime", limit: "7200000"}}
		require.Empty(t, p.obstacle(time.Now().Add(-time.Hour)), limit)
		require.Contains(t, p.obstacle(time.Now().Add(-3*time.Hour)), "events rejects that timestamp", limit)
	}
}
