package reconcile_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/cmd/clitest"
	"deliverystat/internal/testtier"
)

func TestAJSONArrayWithoutItsEndChangesNothing(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	s := clitest.ServeFor(t, "1")
	liveRows(t, s, "D-", 40)
	s.AwaitCounts(t, map[string]int{"CREATED": 40})
	var rows []string
	for i := range 39 {
		rows = append(rows, fmt.Sprintf(`{"delivery_id":"D-%d","status":"ASSIGNED","updated_at":%q}`, i, timeAgo(0)))
	}
	cutOff := "[\n" + strings.Join(rows, ",\n") + ",\n"

	for _, got := range []clitest.Outcome{
		s.Reconcile(t, cutOff, "--as-of=now", "--repair", "--remove-missing"),
		clitest.InvokeWithInput(t, cutOff, "import", "-", s.Broker),
	} {
		require.Equal(t, 2, got.Code, got.Stdout)
		require.Contains(t, got.Stderr, "the JSON array does not end")
	}

	s.AwaitCounts(t, map[string]int{"CREATED": 40})
}

func TestApplyAddsNoDeliveryWhoseDimensionMayBeInAnotherColumn(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct {
		column, added string
		flags         []string
		code          int
	}{
		"another name":        {"area", "new", []string{"--apply"}, 2},
		"the override":        {"area", "new", []string{"--apply", "--override=missing-region"}, 0},
		"a repair":            {"area", "new", []string{"--repair"}, 0},
		"nothing to add":      {"area", "known", []string{"--apply"}, 0},
		"the right name":      {"region", "new", []string{"--apply"}, 0},
		"a named attribute":   {"attr_depot", "new", []string{"--apply"}, 0},
		"a column without it": {"order_id", "new", []string{"--apply"}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := clitest.ServeFor(t, "1", "--dimensions=region")
			clitest.Send(t, s.Address, fromSeoul(clitest.Event("known", "CREATED", time.Hour)))
			export := "delivery_id,status,occurred_at," + c.column + "\n"
			for _, id := range []string{"known", c.added} {
				export += clitest.WithFields(clitest.ExportRow(id, "CREATED", time.Hour), "seoul")
			}

			got := s.Reconcile(t, export, append(c.flags, "--as-of=now")...)

			require.Equal(t, c.code, got.Code, got.Stdout+got.Stderr)
			live := 2
			if c.code == 2 || c.added == "known" {
				live = 1
			}
			s.AwaitCounts(t, map[string]int{"CREATED": live})
			if c.code == 2 {
				require.Regexp(t, "not read: area; export the right column AS region.*--override=missing-region", got.Stderr)
			}
		})
	}
}
