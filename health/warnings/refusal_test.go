package warnings_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/health/warnings"
)

func TestARefusalNamesTheProfileOnlyWhereThatDescribesTheTopic(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		sources       []string
		reason        codecs.Reason
		topic, advice string
	}{
		"the input alone":          {nil, codecs.MissingField, "", "map them with --profile; then run deliverystat reread."},
		"a source":                 {[]string{"orders"}, codecs.MissingField, "orders", "map them with --profile; then run deliverystat reread orders."},
		"the input beside sources": {[]string{"orders"}, codecs.MissingField, "", "have it send these events to a source; then run deliverystat reread."},
		"a faulty native event":    {[]string{"orders"}, codecs.InvalidTime, "", "dead-letters list, and fix it;"},
		"no sequence":              {[]string{"orders"}, codecs.NoSequence, "", "or use --order-by=event-time;"},
	} {
		counts := &codecs.Counts{Sources: c.sources, Refusals: []codecs.Refusal{{Source: c.topic, Reason: c.reason, Count: 40, Share: 1}}}

		all := warnings.Of(&warnings.Facts{Counts: counts, Now: time.Now()})

		require.Len(t, all, 1, name)
		require.Contains(t, all[0].Detail, c.advice, name)
	}
}
