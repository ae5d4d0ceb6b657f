package countingtest

import (
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"deliverystat/codecs/input"
	"deliverystat/counting/referencemodel"
	"deliverystat/model"
)

// AnyDuration draws tenths of seconds.
func AnyDuration(from, to int) *rapid.Generator[time.Duration] {
	return rapid.Map(rapid.IntRange(from*10, to*10), func(n int) time.Duration { return time.Duration(n) * 100 * time.Millisecond })
}

// AnyRules draws settings under which deliveries close, are abandoned and
// are evicted within seconds.
func AnyRules(t *rapid.T) referencemodel.Rules {
	s := referencemodel.Rules{
		Lifecycle:    model.BuiltinLifecycle(),
		BySequence:   rapid.SampledFrom([]bool{false, true}).Draw(t, "by sequence"),
		Lateness:     AnyDuration(1, 6).Draw(t, "lateness"),
		AbandonAfter: AnyDuration(0, 15).Draw(t, "abandon"),
		MaxFuture:    AnyDuration(0, 5).Draw(t, "maxFuture"),
		TerminalSkew: AnyDuration(0, 2).Draw(t, "skew"),
	}
	profiles := []string{"", "final: [DELIVERED]", "final: [DELIVERED, CANCELLED]", "protect: {DELIVERED: 1s}", "protect: {DELIVERED: 3s}\nfinal: [CANCELLED]"}
	if profile := rapid.SampledFrom(profiles).Draw(t, "profile"); profile != "" {
		p, err := input.ParseProfile([]byte("name: p\n" + profile))
		require.NoError(t, err)
		s.Lifecycle = p.Lifecycle()
	}
	s.RememberEndings = rapid.OneOf(rapid.Just(time.Hour), AnyDuration(0, 30)).Draw(t, "remember")
	s.KeepClosed = min(s.RememberEndings, rapid.OneOf(rapid.Just(time.Duration(0)), AnyDuration(1, 30)).Draw(t, "keep closed"))
	if rapid.Bool().Draw(t, "abandonNever") {
		s.AbandonAfter = 0
	}
	s.Dimensions = rapid.SampledFrom([][]model.Dimension{nil, {model.Region}, {model.Service, model.Region}}).Draw(t, "dimensions")
	return s
}
