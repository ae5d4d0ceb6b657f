package trial_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
)

// Soft-delete libraries for MongoDB restore a document with $unset.
func TestAnUnsetFieldRestoresADocument(t *testing.T) {
	const profile = "event: {delivery_id: _id, status: state, occurred_at: $commit, removed: {deleted_at: [$set]}}"
	for name, form := range map[string]func(second int, document, description string) string{
		"change stream": func(second int, document, description string) string {
			return fmt.Sprintf(`{"operationType":"update","wallTime":{"$date":%d000},"documentKey":{"_id":"P1"},"fullDocument":%s,"updateDescription":%s}`,
				1777881600+second, document, description)
		},
		"Debezium": func(second int, document, description string) string {
			return fmt.Sprintf(`{"op":"u","source":{"connector":"mongodb","ts_ms":%d000},"after":%q,"updateDescription":%s}`,
				1777881600+second, document, description)
		},
	} {
		var records []input.Record
		for second, update := range []struct{ document, description, counts string }{
			{`{"_id":"P1","state":"ASSIGNED"}`, `{"updatedFields":{"state":"ASSIGNED"}}`, "live: ASSIGNED 1; closed: none"},
			{`{"_id":"P1","state":"ASSIGNED","deleted_at":7}`, `{"updatedFields":{"deleted_at":7}}`, "live: none; closed: none"},
			{`{"_id":"P1","state":"ASSIGNED"}`, `{"updatedFields":{},"removedFields":["deleted_at"]}`, "live: ASSIGNED 1; closed: none"},
			{`{"_id":"P1","state":"DELIVERED"}`, `{"updatedFields":{"state":"DELIVERED"}}`, "live: none; closed: DELIVERED 1"},
		} {
			records = append(records, input.Record{Value: []byte(form(second, update.document, update.description))})

			require.Equal(t, update.counts, countsOf(republished(t, profile, records)), "%s, update %d", name, second)
		}
	}
}

// Spring Data saves a document by replacing it, and omits its null fields.
func TestAReplacementWithoutTheMarkRestoresADocument(t *testing.T) {
	const profile = "event: {delivery_id: _id, status: state, occurred_at: $commit, removed: {deleted_at: [$set]}}"
	for name, form := range map[string]string{
		"change stream": `{"operationType":"replace","wallTime":{"$date":%d000},"documentKey":{"_id":"P1"},"fullDocument":{%s}}`,
		"Debezium":      `{"op":"u","source":{"connector":"mongodb","ts_ms":%d000},"after":{%s},"updateDescription":null}`,
		"flattened":     `{"__op":"u","__source_ts_ms":%d000,%s}`,
	} {
		var records []input.Record
		for second, saved := range []struct{ fields, counts string }{
			{`"_id":"P1","state":"ASSIGNED"`, "live: ASSIGNED 1; closed: none"},
			{`"_id":"P1","state":"ASSIGNED","deleted_at":7`, "live: none; closed: none"},
			{`"_id":"P1","state":"ASSIGNED"`, "live: ASSIGNED 1; closed: none"},
		} {
			records = append(records, input.Record{Value: fmt.Appendf(nil, form, 1777881600+second, saved.fields)})

			require.Equal(t, saved.counts, countsOf(republished(t, profile, records)), "%s, replacement %d", name, second)
		}
	}
}
