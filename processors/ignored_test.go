package processors_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
)

const day = 24 * 60 * 60

// pings returns n records that the decoder of filtering ignores.
func pings(n int, from float64) []fakeRecord {
	records := accepted(n, from)
	for i := range records {
		records[i] = wire(records[i].key, "PING", from)
	}
	return records
}

func filtering(t *testing.T) *codecs.Decoder {
	t.Helper()
	p, err := codecs.ParseProfile([]byte("name: p\nevent: {except: {status: [PING]}}"))
	require.NoError(t, err)
	d, err := p.NewDecoder(codecs.FormatAuto)
	require.NoError(t, err)
	return d
}

func TestAnInputThatIsIgnoredWholeIsReported(t *testing.T) {
	ignored := []codecs.Refusal{{Reason: codecs.AllIgnored, Share: 1}}
	f := newFirstStage(t, eternalSettings(), pings(2, 1)...)
	f.cfg.Decoder = filtering(t)
	f.assign()
	after := func(records ...fakeRecord) []codecs.Refusal {
		f.produce(records...)
		f.drain()
		return refusals(f)
	}
	require.Empty(t, after(), "two may be strays")
	f.crash()
	require.Equal(t, ignored, after(pings(1, 2)...))
	require.Empty(t, after(accepted(1, 3)...))
	require.Empty(t, after(pings(1000, day/2)...), "a night without deliveries")
	require.Equal(t, ignored, after(pings(1, day+600)...))
}

func TestASourceIsReportedOnlyIfAllItsPartitionsAreIgnored(t *testing.T) {
	f := newFirstStage(t, eternalSettings())
	f.assign()
	after := func(partition int32, records ...fakeRecord) []codecs.Refusal {
		src := newSource(t, records...) // which is a restart, too
		src.cfg.Decoder, src.partition = filtering(t).AnyKey(), partition
		src.assign()
		src.drain()
		f.produce(inputOf(src.to("delivery-events"))...)
		f.drain()
		return refusals(f)
	}
	require.Equal(t, []codecs.Refusal{{Source: "orders", Reason: codecs.AllIgnored, Share: 1}}, after(0, pings(50, 1)...))
	require.Empty(t, after(1, accepted(1, 2)...))
	require.Empty(t, after(1, pings(50, 3600)...))
	require.NotEmpty(t, after(0, pings(50, day+600)...))
}
