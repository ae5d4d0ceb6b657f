//go:build e2e

package upgrade_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"deliverystat/counting/countingtest"
	"deliverystat/counting/replacement"
	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
	"deliverystat/model"
)

// Release 0.10.0 has not recorded how it mapped the courier, and that is no change of the mapping.
func TestAnUpgradeAsksForNoRereadOfAttributes(t *testing.T) {
	t.Parallel()
	harness.AllowLongWaits(t)
	d := harness.Install(t)
	const mapping = "name: fleet\nevent: {delivery_id: no, status: state, occurred_at: at}\nattributes: {courier: %s}\n"
	source := d.Topic("parcels")
	require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: source, Partitions: 1}))
	flags := []string{"--sources=" + source, "--profile=" + d.WriteFile("fleet.yaml", fmt.Sprintf(mapping, "rider_id"))}
	r := newReplaceable(d, "one", append([]string{"--allow-unsafe"}, flags...))
	replaceBinary(d, r, releasedBinary(t))
	deliver := func(id string) {
		value := fmt.Appendf(nil, `{"no":%q,"state":"ASSIGNED","at":%q,"rider_id":"17","rider":"Kim"}`, id, d.Created.Format(time.RFC3339))
		d.Produce(kafka.Record{Topic: source, Value: value})
		d.AwaitStatus(r, id, "ASSIGNED")
	}
	hasNote := func() bool {
		require.Empty(t, d.CountsAtEnd(r).Warnings)
		status := d.Run([]string{"status", "--allow-unsafe", "--output=json"}, flags...)
		require.Zero(t, status.ExitCode, status.Stdout+status.Stderr)
		return gjson.Get(status.Stdout, `notes.#(%"*named attributes*reread*")`).Exists()
	}
	deliver("released")

	stopAndEdit(d, func(row *model.CheckpointRow) error {
		row.Described = slices.DeleteFunc(row.Described, func(s model.Setting) bool { return s.Name == "attribute-reading" })
		require.Empty(t, replacement.AttributeReadingsIn(row).Current)
		return countingtest.DropAddedRules(row)
	}, r)
	startTogether(d, harness.Binary, r)
	deliver("upgraded")
	require.False(t, hasNote())

	d.WriteFile("fleet.yaml", fmt.Sprintf(mapping, "rider"))
	replaceBinary(d, r, harness.Binary)
	deliver("corrected")
	require.True(t, hasNote())
	d.MustRun([]string{"reread"}, flags...)
	harness.AwaitValue(t, r, "/v1/deliveries?attr.courier=Kim", "total", "3")
	require.False(t, hasNote())
}
