package warnings_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/warnings"
	"deliverystat/model"
)

func TestARefusalNamesTheProfileOnlyWhereThatDescribesTheTopic(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		sources       []string
		reason        model.Reason
		topic, advice string
	}{
		"the input alone":          {nil, model.MissingField, "", "map them with --profile; restart with --accept-new-meaning; then run deliverystat reread."},
		"a source":                 {[]string{"orders"}, model.MissingField, "orders", "map them with --profile; restart; then run deliverystat reread orders."},
		"the input beside sources": {[]string{"orders"}, model.MissingField, "", "have it send these events to a source; then run deliverystat reread."},
		"a faulty native event":    {[]string{"orders"}, model.InvalidTime, "", "dead-letters list, and fix it;"},
		"no sequence":              {[]string{"orders"}, model.NoSequence, "", "or use --order-by=event-time; after a change of the settings, restart with --accept-new-meaning;"},
		"no sequence in a source":  {[]string{"orders"}, model.NoSequence, "orders", "--order-by=event-time; after a change of the settings, restart with --accept-new-meaning;"},
		"a source's future":        {[]string{"orders"}, model.Future, "orders", "after a change of the settings, restart with --accept-new-meaning;"},
	} {
		counts := &model.Counts{Sources: c.sources, Rejections: []model.Rejection{{Source: c.topic, Reason: c.reason, Count: 40, Share: 1}}}

		all := warnings.Of(&warnings.Facts{Counts: counts, Now: time.Now()})

		require.Len(t, all, 1, name)
		require.Contains(t, all[0].Detail, c.advice, name)
	}
}
