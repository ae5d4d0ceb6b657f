package demo

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/health/warnings"
	"deliverystat/model"
)

func TestWarningsKeepOnlyTheAdviceThatSuitsTheDemo(t *testing.T) {
	detail := func(kind string, reason model.Cause) string {
		return warnings.Described(model.Warning{Type: kind, Reason: string(reason)}, nil).Detail
	}
	rejected := &model.Counts{Rejections: []model.Rejection{{Source: "orders", Reason: model.MissingField, Count: 3}}}
	for end, text := range map[string]string{
		"may be wrong: correct zone in the profile": detail(warnings.EventTimeShifted, model.CauseZone),
		"and let it catch up":                       detail(warnings.SourceSilent, ""),
		"so it adds nothing to the counts":          detail(warnings.EventsIgnored, ""),
		"add the statuses to the profile":           detail(warnings.UnknownStatuses, ""),
		"map them with --profile":                   warnings.Of(&warnings.Facts{Counts: rejected})[0].Detail,
	} {
		require.Regexp(t, end+"$", withoutCommands(text))
	}
}
