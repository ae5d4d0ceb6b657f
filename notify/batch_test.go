package notify_test

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/health/warnings"
	"deliverystat/model"
	"deliverystat/notify"
)

func TestATransactionIsBoundedInBytesAndKeepsAClearingWithItsSuccessor(t *testing.T) {
	for detail, deliveries := range map[int]int{0: 600, 20_000: 30} {
		w := newWorld(t)
		w.expect(0)
		for i := range deliveries {
			w.event(strconv.Itoa(i), "CREATED", 0)
		}
		w.follow(warnings.Facts{Counts: &model.Counts{}, OtherSettings: true})
		_, err := w.round(time.Hour)
		require.NoError(t, err)
		w.facts = nil
		w.expect(time.Second)
		now := w.now.Add(delay)
		f := &notify.Facts{
			Now: now, ReadUntil: now, CompleteUntil: now, Table: w, Limits: w.rules.limits(),
			Warnings: []model.Warning{{Detail: strings.Repeat("x", detail)}},
		}
		var records int

		err = w.state.Round(t.Context(), f, func(b *notify.Batch) error {
			encoded, err := json.Marshal(b.Notifications)
			require.Less(t, len(encoded), 256<<10)
			require.Zero(t, len(b.Notifications)%2)
			records += len(b.Notifications)
			return err
		})

		require.NoError(t, err)
		require.Equal(t, 2*deliveries, records)
	}
}
