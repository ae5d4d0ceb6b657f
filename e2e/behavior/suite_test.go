package behavior_test

import (
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/counting/referencemodel"
	"deliverystat/e2e/behavior"
	"deliverystat/internal/testtier"
	"deliverystat/model"
	"deliverystat/processors/processorstest"
)

// ideal is a service that is the model itself, so that the suite is known to
// accept what is right, and to ask for nothing that markets do not give.
type ideal struct {
	rules   referencemodel.Rules
	decoder *input.Decoder
	log     [][]processorstest.LogRecord
	rows    map[string]model.Delivery // nil: not worked out since the log has grown
}

func (i *ideal) Features() behavior.Features {
	return behavior.Features{Crash: true, Rebalance: true, BrokerRestart: true}
}
func (i *ideal) Partitions() int { return len(i.log) }
func (i *ideal) Replicas() int   { return 2 }

func (i *ideal) Produce(_ testing.TB, records []processorstest.Record) {
	i.rows = nil
	for _, r := range records {
		p := processorstest.Partition([]byte(r.Key), int32(len(i.log)))
		if r.Timestamp.IsZero() {
			r.Timestamp = time.Now()
		}
		i.log[p] = append(i.log[p], processorstest.LogRecord{Record: r, Offset: 2 * int64(len(i.log[p]))})
	}
}

func (i *ideal) Log(testing.TB) [][]processorstest.LogRecord { return i.log }
func (i *ideal) Settle(testing.TB)                           {}

func (i *ideal) Counts(_ testing.TB, _ int, scope string) (behavior.Reading, bool) {
	w := processorstest.Truth(i.rules, i.decoder, i.log)
	live, closed := w.Counts(scope, w.End())
	return behavior.Reading{Next: w.End(), Live: live, Closed: closed}, true
}

func (i *ideal) Delivery(_ testing.TB, _ int, id string) (model.Delivery, bool) {
	if i.rows == nil {
		i.rows = map[string]model.Delivery{}
		for _, records := range i.log {
			m := referencemodel.New(i.rules)
			for _, r := range records {
				m.Apply(processorstest.Entry(i.decoder, &r, false))
			}
			maps.Copy(i.rows, m.Rows())
		}
	}
	d, found := i.rows[id]
	return d, found
}

func (i *ideal) DeadLetters(testing.TB) map[model.Reason]int {
	return processorstest.Truth(i.rules, i.decoder, i.log).DeadLetters()
}

func (i *ideal) Crash(testing.TB, int, bool) {}
func (i *ideal) Rebalance(testing.TB)        {}
func (i *ideal) RestartBroker(testing.TB)    {}

func TestSuiteAcceptsTheModel(t *testing.T) {
	testtier.Slow(t)
	t.Parallel()
	behavior.Run(t, func(t *testing.T, rules referencemodel.Rules) behavior.Harness {
		d, err := input.NewDecoder(input.FormatAuto, rules.Lifecycle)
		require.NoError(t, err)
		return &ideal{rules: rules, decoder: d, log: make([][]processorstest.LogRecord, 3)}
	})
}
