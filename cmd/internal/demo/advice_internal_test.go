package demo

import (
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs"
	"deliverystat/health/warnings"
)

func TestWarningsKeepOnlyTheAdviceThatSuitsTheDemo(t *testing.T) {
	detail := func(kind string, reason codecs.Cause) string {
		return warnings.Described(codecs.Warning{Type: kind, Reason: string(reason)}, nil).Detail
	}
	for end, text := range map[string]string{
		"may be wrong: correct zone in the profile": detail(warnings.EventTimeShifted, codecs.CauseZone),
		"and let it catch up":                       detail(warnings.SourceSilent, ""),
		"so it adds nothing to the counts":          detail(warnings.EventsIgnored, ""),
		"add the statuses to the profile":           detail(warnings.UnknownStatuses, ""),
		"map them with --profile":                   codecs.Refusal{Reason: codecs.MissingField, Count: 3}.String(),
	} {
		require.Regexp(t, end+"$", withoutCommands(text))
	}
}
