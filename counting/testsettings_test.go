package counting_test

import (
	"time"

	"deliverystat/counting"
	"deliverystat/counting/referencemodel"
	"deliverystat/model"
)

// defaultSettings are written out, so that the expected values of the tests do not follow a change of the defaults.
func defaultSettings() *counting.Settings {
	return &counting.Settings{
		Lifecycle:       model.BuiltinLifecycle(),
		OrderBy:         counting.ByEventTime,
		Lateness:        24 * time.Hour,
		AbandonAfter:    168 * time.Hour,
		MaxFuture:       10 * time.Minute,
		RememberEndings: 720 * time.Hour,
		KeyPartitioner:  "murmur2",
	}
}

// shortSettings abandon and evict within seconds.
func shortSettings() *counting.Settings {
	return &counting.Settings{
		Lifecycle:    model.BuiltinLifecycle(),
		OrderBy:      counting.ByEventTime,
		Lateness:     5 * time.Second,
		AbandonAfter: 20 * time.Second,
		MaxFuture:    time.Hour,
		Dimensions:   []model.Dimension{model.Region},
	}
}

// eternalSettings never abandon, and do not evict within a test.
func eternalSettings() *counting.Settings {
	s := shortSettings()
	s.Lateness, s.AbandonAfter = 24*time.Hour, 0
	return s
}

// rememberingSettings evict after 5 seconds, and remember endings for 100.
func rememberingSettings() *counting.Settings {
	s := shortSettings()
	s.RememberEndings, s.AbandonAfter = 100*time.Second, 0
	return s
}

// settingsOf converts the rules of the reference model to settings.
func settingsOf(r referencemodel.Rules) *counting.Settings {
	s := &counting.Settings{
		Lifecycle: r.Lifecycle, OrderBy: counting.ByEventTime, Lateness: r.Lateness, AbandonAfter: r.AbandonAfter,
		MaxFuture: r.MaxFuture, TerminalSkew: r.TerminalSkew, Dimensions: r.Dimensions,
		RememberEndings: r.RememberEndings, KeepClosed: r.KeepClosed,
	}
	if r.BySequence {
		s.OrderBy = counting.BySequence
	}
	return s
}

// rulesOf is the reverse of settingsOf.
func rulesOf(s *counting.Settings) referencemodel.Rules {
	return referencemodel.Rules{
		Lifecycle: s.Lifecycle, BySequence: s.OrderBy == counting.BySequence, Lateness: s.Lateness,
		AbandonAfter: s.AbandonAfter, MaxFuture: s.MaxFuture, TerminalSkew: s.TerminalSkew, Dimensions: s.Dimensions,
		RememberEndings: s.RememberEndings, KeepClosed: s.KeepClosed,
	}
}
