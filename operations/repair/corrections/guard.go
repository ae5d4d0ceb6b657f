package corrections

import (
	"fmt"
	"slices"

	"deliverystat/operations/exit"
)

// Guard is the name of a check that rejects a file which is probably wrong.
type Guard string

// The guards. The last six are those of reconcile alone.
const (
	GuardIDs           Guard = "ids"
	GuardQuestionMarks Guard = "question-marks"
	GuardZone          Guard = "zone"
	GuardAge           Guard = "age"
	GuardBackwards     Guard = "backwards"
	GuardEmpty         Guard = "empty"
	GuardMassChange    Guard = "mass-change"
	GuardMassClose     Guard = "mass-close"
	GuardMissingRegion Guard = "missing-region"
)

// Guards returns all guards.
func Guards() []Guard {
	return []Guard{
		GuardIDs, GuardQuestionMarks, GuardZone,
		GuardAge, GuardBackwards, GuardEmpty, GuardMassChange, GuardMassClose, GuardMissingRegion,
	}
}

// Refusal is the error of a guard.
type Refusal struct {
	Guard  Guard
	Reason string // the evidence, and how to correct the file
}

func (r *Refusal) Error() string {
	return fmt.Sprintf("%s; nothing was written; if the file is right, add --override=%s", r.Reason, r.Guard)
}

// Refuse returns the refusal of g.
func (g Guard) Refuse(format string, args ...any) *Refusal {
	return &Refusal{g, fmt.Sprintf(format, args...)}
}

// Overrides are the guards that the user has switched off.
type Overrides []Guard

// Check returns the first of the refusals that is neither nil nor overridden, as a usage error.
func (o Overrides) Check(refusals ...*Refusal) error {
	for _, r := range refusals {
		if r != nil && !slices.Contains(o, r.Guard) {
			return exit.With(exit.Usage, r)
		}
	}
	return nil
}
