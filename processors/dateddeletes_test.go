package processors_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/counting"
)

// scanAt returns a native event of another producer.
func scanAt(second float64) fakeRecord {
	at := time.Unix(0, sec(second))
	value := fmt.Sprintf(`{"delivery_id":"a","status":"DELIVERING","occurred_at":%q}`, at.UTC().Format(time.RFC3339))
	return fakeRecord{key: "a", value: []byte(value), timestamp: at}
}

// A replay must give the rows of the table, so the commit time counts only from the rollout on.
func TestADeleteHasItsCommitTimeOnceTheTableHasThatRule(t *testing.T) {
	row := columns{"delivery_id": "a", "status": "PICKED_UP", "occurred_at": time.Unix(0, sec(10)).UTC().Format(time.RFC3339)}
	log := []fakeRecord{changeOf("a", "deliveries", "c", 10, row), changeOf("a", "deliveries", "d", 900, row), scanAt(780)}
	former := daySettings()
	former.Lacks = counting.DatedDeletes

	require.Empty(t, run(t, daySettings(), log...).statuses())
	require.Equal(t, "DELIVERING", run(t, former, log...).statuses()["a"])
}
