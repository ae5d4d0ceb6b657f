package api

import (
	"cmp"
	"fmt"

	"deliverystat/codecs"
	"deliverystat/model"
)

const detailWindow = "closed deliveries cannot be counted from a given time while a partition is processed with different settings"

// closedWindow is the period whose closed deliveries a response counts.
type closedWindow struct {
	Seconds int64        `json:"closed_window_seconds"`
	Since   optionalTime `json:"closed_since"`
}

// optionalTime is a time in Unix nanoseconds, or model.None.
type optionalTime int64

// MarshalJSON implements json.Marshaler.
func (t optionalTime) MarshalJSON() ([]byte, error) { return appendTime(nil, int64(t)), nil }

// windowOf returns the part of a window, which may be nil, that a response with closed_since counts.
func (a *API) windowOf(w *model.ClosedWindow, since int64) closedWindow {
	if w == nil {
		return closedWindow{int64(a.options.ClosedWindow.Seconds()), model.None}
	}
	return closedWindow{int64(w.Length.Seconds()), optionalTime(cmp.Or(since, w.Since))}
}

func pastWindow(past *model.PastCounts) closedWindow {
	return closedWindow{int64(past.Window.Seconds()), optionalTime(cmp.Or(past.ClosedSince, model.None))}
}

// windowProblem returns why a window, which may be nil, cannot count closed deliveries from since on. A time
// after the newest event is valid: nothing has closed yet on a day without events.
func windowProblem(w *model.ClosedWindow, since int64) *problemError {
	switch {
	case since == 0:
	case w == nil:
		return problemWindowUnavailable.with(detailWindow)
	case since < w.Since:
		return invalid(paramError{paramClosedSince, "is before the window, which starts at " + codecs.FormatTime(w.Since)})
	case since%int64(w.Step) != 0:
		return invalid(paramError{paramClosedSince, fmt.Sprintf("must be a multiple of %s, such as a full hour", w.Step)})
	}
	return nil
}
