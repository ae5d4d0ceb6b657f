package views

import "context"

// TruncatedLog is a log whose lower end offsets always stem from a truncation.
type TruncatedLog struct{ Log }

func (TruncatedLog) endsBefore(context.Context, int32, int64) bool { return true }

// ElectingLog is a log whose lower end offsets always stem from a new leader that has all records.
type ElectingLog struct{ Log }

func (ElectingLog) endsBefore(context.Context, int32, int64) bool { return false }
