package processors_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

// updated returns the record as Debezium's update of a row, without the previous one.
func (r fakeRecord) updated() fakeRecord {
	row := bytes.Replace(r.value, []byte(`"occurred_at"`), []byte(`"updated_at"`), 1)
	r.value = []byte(`{"op":"u","before":null,"after":` + string(row) + `,"source":{"connector":"postgresql"}}`)
	return r
}

// The allowed lateness is 5 seconds, so the delivery was evicted when its row is rated.
func TestAnEndingProvesThatAnUpdatedRowWasClosed(t *testing.T) {
	later, rating := wire("Z", "CREATED", 50), wire("a", "DELIVERED", 51).updated()

	f := run(t, rememberingSettings(), wire("a", "DELIVERED", 1).updated(), later, rating)
	require.Equal(t, sec(1), f.deliveries()["a"].ClosedAt)

	f = run(t, rememberingSettings(), later, rating)
	require.Equal(t, sec(51), f.deliveries()["a"].ClosedAt, "without an ending, it is a closing")
}
