package status_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
	"deliverystat/kafka/kafkatest"
)

func TestADimensionThatNoSourceMapsIsANote(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	profile := clitest.ProfileWithEvent(t, "delivery_id: delivery_id, status: status, occurred_at: occurred_at, store_id: shop")
	d, stop := install(t, twoLive(), "profile: "+profile, "dimensions: [region, store_id]")
	const note = "--dimensions has region, which no profile maps: map region under event in the profile, or remove it from --dimensions"

	require.Equal(t, []string{note}, d.awaitLive(2).Notes)
	checked := d.invoke("topics", "check")
	require.Zero(t, checked.Code)
	require.Contains(t, checked.Stdout, note)
	require.Contains(t, stop().Stderr, note)
}

func TestACorrectedTypoInSourcesIsNoOtherDeployment(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	d, stop := install(t, twoLive())
	d.awaitLive(2)
	stop()
	_, stop = clitest.Background(t, "serve", d.config(), "--sources=my-evnets")
	d.awaitReport(func(r report) bool { return strings.Contains(strings.Join(r.Notes, ""), "no source of any processor") },
		"source_unavailable", "source_unavailable")
	stop()

	checked := d.invoke("topics", "check")

	require.Regexp(t, `^unsafe: .*\n9 topics and 1 source are configured correctly\n$`, checked.Stdout)
}

func TestUnknownStatusesLeadToACheckOfEverySource(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	d := newDeployment(t, kafkatest.StartBroker(t), "my-events,partner,seoul=korean")
	for topic, status := range map[string]string{"my-events": "CREATED", "partner": "AT_CUSTOMS", "seoul": "IN_LOCKER"} {
		kafkatest.MakeTopic(t, d.broker, topic, 1, nil)
		clitest.SendTo(t, d.broker, topic, clitest.Event(topic+"-1", status, 0))
	}
	require.Zero(t, d.invoke("topics", "create").Code)
	d.serve()

	var shown string
	for command := range strings.SplitSeq(d.awaitLive(3, "unknown_statuses").Problems[0].Command, "; ") {
		shown += d.runAsPrinted(command).Stdout
	}

	require.Contains(t, shown, `"AT_CUSTOMS": 1`)
	require.Contains(t, shown, `"IN_LOCKER": 1`)
}
