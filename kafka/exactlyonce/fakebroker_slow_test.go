//go:build slow

package exactlyonce

import "testing"

func TestOnFakeBroker(t *testing.T) {
	brokers := fakeBroker(t)
	for _, b := range behaviour {
		t.Run(b.name, func(t *testing.T) {
			t.Parallel()
			b.test(t, brokers)
		})
	}
}
