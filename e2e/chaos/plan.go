package chaos

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// Step is one fault of a schedule.
type Step struct {
	Fault   string        // its name
	Target  int           // which replica or broker, from 0
	Variant int           // for a fault with several variants
	Lasts   time.Duration // where the fault has no duration of its own
	Calm    time.Duration // how long nothing happens afterwards
}

// String implements fmt.Stringer.
func (s Step) String() string {
	return fmt.Sprintf("%s (target %d, variant %d, lasts %v, then calm for %v)", s.Fault, s.Target, s.Variant, s.Lasts, s.Calm)
}

// variants is divisible by 1 to 10, so that up to ten variants of a fault are equally likely.
const variants = 2520

// Plan returns n steps that depend on its arguments only. All faults occur equally often, in shuffled order.
func Plan(seed uint64, faults []string, n int) []Step {
	random := rand.New(rand.NewPCG(seed, 0))
	var steps []Step
	var left []string
	for len(steps) < n {
		if len(left) == 0 {
			left = append(left, faults...)
			random.Shuffle(len(left), func(i, j int) { left[i], left[j] = left[j], left[i] })
		}
		steps = append(steps, Step{
			Fault: left[0], Target: random.IntN(3), Variant: random.IntN(variants),
			Lasts: 2*time.Second + time.Duration(random.IntN(4000))*time.Millisecond,
			Calm:  time.Duration(random.IntN(3000)) * time.Millisecond,
		})
		left = left[1:]
	}
	return steps
}
