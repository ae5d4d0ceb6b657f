package timeparse_test

import (
	"fmt"
	"testing"
	"time"

	"deliverystat/internal/timeparse"
)

func TestEveryDateAgreesWithPackageTime(t *testing.T) {
	t.Parallel()
	for _, year := range []int{1678, 1900, 1969, 2000, 2026, 2028, 2100, 2261} {
		for n := range 14 * 33 {
			text := fmt.Sprintf("%d-%02d-%02dT23:59:58.5-09:30", year, n/33, n%33)
			want, err := time.Parse(time.RFC3339, text)
			if got, ok := timeparse.ParseRFC3339(text); ok != (err == nil) || ok && got != want.UnixNano() {
				t.Errorf("%s: got %d, %v; want %v, %v", text, got, ok, want, err)
			}
		}
	}
}
