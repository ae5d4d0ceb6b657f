package input_test

import (
	"encoding/base64"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/codecs/input"
	"deliverystat/model"
)

// cloud is a structured CloudEvent whose last members are given.
func cloud(members string) string {
	return `{"specversion":"1.0","id":"e-1","source":"/orders","type":"t","time":"2026-03-14T02:01:42.123456Z",` + members + `}`
}

const fromData = `{"deliveryId":"D-1","orderId":"O-7","status":"ASSIGNED"}`

func TestStructuredCloudEvents(t *testing.T) {
	base64Of := func(s string) string { return `"data_base64":"` + base64.StdEncoding.EncodeToString([]byte(s)) + `"` }
	for name, value := range map[string]string{
		"id and time of the envelope": cloud(`"data":` + fromData),
		"id and time of the data":     `{"specversion":"1.0","id":"x","source":"/s","type":"t","time":"2020-01-01T00:00:00Z","data":` + payload + `}`,
		"data as text":                cloud(`"datacontenttype":"text/plain","data":` + quoteJSON(fromData)),
		"data as base64":              cloud(base64Of(fromData)),
		"both":                        cloud(`"data":` + fromData + `,` + base64Of(`{"status":"DELIVERED"}`)),
		"extensions say nothing":      cloud(`"status":"DELIVERED","region":"seoul","sequence":"7","service":"x","data":` + fromData),
		"a later version":             `{"specversion":"1.1","id":"e-1","source":"/s","type":"t","time":"2026-03-14T02:01:42.123456Z","data":` + fromData + `}`,
		"data in an envelope":         cloud(`"data":{"payload":` + quoteJSON(fromData) + `}`),
		"data with schema":            cloud(`"data":` + withSchema(fromData)),
		"in an outbox, escaped":       quoteJSON(cloud(`"data":` + fromData)),
		"in an outbox, enveloped":     `{"payload":` + cloud(`"data":`+fromData) + `,"eventType":"DeliveryAssigned"}`,
		"a change event":              cloud(`"data":` + change("c", "null", outboxRow(quoteJSON(payload)))),
	} {
		out := decode(t, input.FormatAuto, "D-1", []byte(value))
		require.Equal(t, input.Decoded{Event: outboxEvent(nil)}, out, name)
		out = decode(t, input.FormatCloudEvents, "D-1", []byte(value), "content-type", "application/cloudevents+json", "ce_id", "x", "ce_time", "2020-01-01T00:00:00Z")
		require.Equal(t, input.Decoded{Event: outboxEvent(nil)}, out, name)
	}
}

// Debezium's converter after its outbox router: the event ID may be the envelope's,
// its time is when Debezium read the row.
func TestCloudEventsOfTheOutboxRouter(t *testing.T) {
	router := func(data string) string {
		return `{"id":"e-1","source":"/debezium/mysql/my-h2","specversion":"1.0","type":"DeliveryAssigned","time":"2026-11-30T21:24:51.000Z",` +
			`"datacontenttype":"application/json","iodebeziumop":"c","iodebeziumtsms":"1796073891000","data":` + data + `}`
	}
	headers := []string{"id", `{"schema":{"type":"string"},"payload":"e-1"}`, "__debezium.context.taskId", `"0"`}
	for _, data := range []string{payload, quoteJSON(payload), withSchema(payload), `{"orderId":"O-7","status":"ASSIGNED","occurredAt":1773453702123456}`} {
		out := decode(t, input.FormatAuto, "D-1", []byte(router(data)), headers...)
		require.Equal(t, input.Decoded{Event: outboxEvent(nil)}, out, data)
	}
	out := decode(t, input.FormatAuto, "D-1", []byte(router(fromData)), headers...)
	require.Equal(t, model.MissingField, out.Reason)
	require.Contains(t, out.Detail, "occurred_at")
	require.Equal(t, input.IsIgnored, decode(t, input.FormatAuto, "D-1", []byte(router("null")), headers...).Outcome)

	for _, made := range []string{`"source":"/debezium/mysql/m","type":"t"`, `"source":"/s","type":"io.debezium.x"`, `"source":"/s","type":"t","iodebeziumname":"m"`} {
		value := `{"specversion":"1.0","id":"name:m;lsn:7","time":"2026-03-14T02:01:42Z",` + made + `,"data":{"deliveryId":"D-1","status":"A","occurredAt":1773453702}}`
		out := decode(t, input.FormatAuto, "D-1", []byte(value))
		require.Equal(t, input.IsEvent, out.Outcome, out.Detail)
		require.Empty(t, out.Event.EventID, made)
	}
}

func TestBinaryCloudEvents(t *testing.T) {
	with := func(headers ...string) []string {
		return append([]string{"ce_specversion", "1.0", "ce_type", "t", "ce_source", "/s", "content-type", "application/json"}, headers...)
	}
	at := "2026-03-14T02:01:42.123456Z"
	out := decode(t, input.FormatAuto, "D-1", []byte(fromData), with("ce_id", "e-1", "ce_time", at, "ce_sequence", "7")...)
	require.Equal(t, input.Decoded{Event: outboxEvent(nil)}, out)
	out = decode(t, input.FormatAuto, "D-1", []byte(payload), with("ce_id", "x", "ce_time", "2020-01-01T00:00:00Z")...)
	require.Equal(t, input.Decoded{Event: outboxEvent(nil)}, out, "the data's own")
	out = decode(t, input.FormatAuto, "D-1", []byte(fromData), "ce_id", "e-1", "ce_time", at)
	require.Equal(t, model.MissingField, out.Reason, "no specversion: no CloudEvent")
	out = decode(t, input.FormatAuto, "D-1", []byte(fromData), "ce_specversion", "0.3", "ce_id", "e-1", "ce_time", at)
	require.Equal(t, model.MissingField, out.Reason, "another version")
	out = decode(t, input.FormatAuto, "D-1", []byte(fromData), with("ce_id", "e-1", "ce_time", "1773453702")...)
	require.Equal(t, int64(1773453702_000_000_000), out.Event.OccurredAt, "Unix seconds")
	out = decode(t, input.FormatAuto, "D-1", []byte(fromData), with("ce_id", "e-1", "ce_time", "yesterday")...)
	require.Equal(t, model.InvalidTime, out.Reason)
	for _, made := range []string{"ce_iodebeziumop", "ce_iodebeziumname"} {
		out = decode(t, input.FormatAuto, "D-1", []byte(fromData), with("ce_id", "e-1", "ce_time", at, made, "c")...)
		require.Equal(t, model.MissingField, out.Reason, "processing time")
	}
	out = decode(t, input.FormatAuto, "D-1", []byte(fromData), "ce_specversion", "1.0", "ce_source", "/debezium/mysql/m", "ce_id", "e-1", "ce_time", at)
	require.Equal(t, model.MissingField, out.Reason, "processing time")
	out = decode(t, input.FormatAuto, "D-1", []byte(fromData), "ce_specversion", "1.0", "ce_type", "io.debezium.x", "ce_id", "e-1", "ce_time", at)
	require.Equal(t, model.MissingField, out.Reason, "processing time")
}

// The subject is the delivery ID only if it equals the key.
func TestSubjectOfACloudEvent(t *testing.T) {
	value := []byte(cloud(`"subject":"D-1","data":` + bare))
	for _, key := range []string{"D-1", `"D-1"`} {
		out := decode(t, input.FormatAuto, key, value)
		require.Equal(t, "D-1", out.Event.DeliveryID, out.Detail)
		out = decode(t, input.FormatAuto, key, []byte(bare), "ce_specversion", "1.0", "ce_id", "e-1", "ce_subject", "D-1", "ce_time", "2026-03-14T02:01:42.123456Z")
		require.Equal(t, "D-1", out.Event.DeliveryID, out.Detail)
	}
	for _, key := range []string{"D-2", "", `""`} {
		require.Equal(t, model.MissingField, decode(t, input.FormatAuto, key, value).Reason, key)
		require.Equal(t, model.MissingField, decode(t, input.FormatAuto, key, []byte(cloud(`"data":`+bare))).Reason, key)
	}
	require.Equal(t, "D-2", decode(t, input.FormatAuto, "D-2", []byte(cloud(`"subject":"D-1","data":{"deliveryId":"D-2","status":"A"}`))).Event.DeliveryID)
}

func TestRejectedAndIgnoredCloudEvents(t *testing.T) {
	for name, value := range map[string]string{
		"null data": cloud(`"data":null`), "no data": cloud(`"subject":"D-1"`), "data is the text null": cloud(`"data":"null"`),
		"data_base64 of null": cloud(`"data_base64":"bnVsbA=="`),
	} {
		require.Equal(t, input.Decoded{Outcome: input.IsIgnored}, decode(t, input.FormatAuto, "D-1", []byte(value)), name)
	}
	for name, c := range map[string]struct {
		value string
		want  model.Reason
	}{
		"another version":      {`{"specversion":"0.3","id":"e","source":"/s","type":"t","data":` + payload + `}`, model.Unreadable},
		"no base64":            {cloud(`"data_base64":"%%"`), model.Unreadable},
		"base64 is a number":   {cloud(`"data_base64":7`), model.Unreadable},
		"base64 of no JSON":    {cloud(`"data_base64":"AAEC"`), model.Unreadable},
		"empty base64":         {cloud(`"data_base64":""`), model.Unreadable},
		"text that is no JSON": {cloud(`"data":"<xml/>"`), model.Unreadable},
		"data is a number":     {cloud(`"data":7`), model.Unreadable},
		"no status":            {cloud(`"data":{"deliveryId":"D-1"}`), model.MissingField},
		"no time":              {`{"specversion":"1.0","id":"e","source":"/s","type":"t","data":` + fromData + `}`, model.MissingField},
		"time is a number":     {`{"specversion":"1.0","id":"e","source":"/s","type":"t","time":1773453702,"data":` + fromData + `}`, model.MissingField},
		"time without zone":    {`{"specversion":"1.0","id":"e","source":"/s","type":"t","time":"2026-03-14T02:01:42","data":` + fromData + `}`, model.InvalidTime},
		"no source":            {`{"specversion":"1.0","id":"e","type":"t","data":` + payload + `}`, model.MissingField},
		"another key":          {cloud(`"data":{"deliveryId":"D-2","status":"A"}`), model.KeyMismatch},
	} {
		out := decode(t, input.FormatAuto, "D-1", []byte(c.value))
		require.Equal(t, input.IsRejected, out.Outcome, name)
		require.Equal(t, c.want, out.Reason, "%s: %s", name, out.Detail)
	}
	out := decode(t, input.FormatCloudEvents, "D-1", []byte(payload), "id", "e-1")
	require.Equal(t, model.Unreadable, out.Reason)
	require.Contains(t, out.Detail, "CloudEvent")
}

func TestACloudEventMayBeInAnArrayOrHoldOne(t *testing.T) {
	for _, value := range []string{cloud(`"data":[` + payload + `]`), `[` + cloud(`"data":`+payload) + `]`} {
		require.Equal(t, input.Decoded{Event: outboxEvent(nil)}, decode(t, input.FormatAuto, "D-1", []byte(value)), value)
	}
}
