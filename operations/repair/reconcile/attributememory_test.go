package reconcile_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/codecs/input"
	"deliverystat/codecs/samples"
	"deliverystat/internal/testtier"
	"deliverystat/kafka"
	"deliverystat/kafka/kafkatest"
	"deliverystat/model"
	"deliverystat/operations/inspect/table"
	"deliverystat/operations/repair/corrections"
	"deliverystat/operations/repair/reconcile"
)

func TestALackOfMemoryForAttributesFailsNoRun(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	const lacking = 4096 // so many rows make the table check the memory while it reads the repairs
	f := newFleet(t, clitest.ServeFor(t, "1"))
	events := []clitest.Record{f.event("reassigned", "ASSIGNED", 1, "Kim")}
	var export strings.Builder
	export.WriteString(fleetHeader + f.row("reassigned", "ASSIGNED", 9, "Lee"))
	for i := range lacking {
		events = append(events, f.event(fmt.Sprint("d", i), "ASSIGNED", 1, ""))
		export.WriteString(f.row(fmt.Sprint("d", i), "ASSIGNED", 1, "Ahn"))
	}
	clitest.Send(t, f.Address, events...)
	f.Await(t, `"live":4097`)
	profile, _ := input.BuiltinProfile(input.BuiltinProfileName)
	table, err := corrections.Open(t.Context(), corrections.Deployment{
		Client: kafkatest.ClientOf(t, f.Address), Config: kafka.ClientConfig{Brokers: []string{f.Address}},
		Topics: model.NewTopics("", "delivery-events"), Profiles: table.Profiles{profile},
	}, nil)
	require.NoError(t, err)
	rows := samples.NewReader(strings.NewReader(strings.Replace(export.String(), "updated_at", "occurred_at", 1)))
	file, err := corrections.ReadFile(t.Context(), rows, corrections.Format{Profile: profile}, table.Settings, nil, nil)
	require.NoError(t, err)
	runtime.GC() // a budget knows the heap only after a collection

	report, err := reconcile.RunAttributesWithoutMemory(t.Context(), table, file, reconcile.Options{AsOf: time.Now(), Repair: true, By: "night job"})

	require.NoError(t, err)
	require.Len(t, report.Advice, 2)
	require.Contains(t, report.Advice[0], "left 1 value, because the memory limit")
	require.Regexp(t, "the repairs of 4,?096 deliveries were published", report.Advice[1])
	f.awaitCouriers(map[string]string{"d4095": "Ahn", "reassigned": "Kim"})
}
