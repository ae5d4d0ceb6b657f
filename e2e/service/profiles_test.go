//go:build e2e

package service_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"deliverystat/e2e/harness"
	"deliverystat/e2e/kafka"
)

// Each source has the same four steps of two deliveries, in another shape.
func TestProfilesOfSourcesReachTheWholeRecord(t *testing.T) {
	t.Parallel()
	d := harness.Install(t)
	type step struct{ id, status, at string }
	record := func(key, value string, headers ...string) kafka.Record {
		r := kafka.Record{Key: []byte(key), Value: []byte(value)}
		for pair := range slices.Chunk(headers, 2) {
			r.Headers = append(r.Headers, kafka.Header{Key: pair[0], Value: []byte(pair[1])})
		}
		return r
	}
	native := func(s step) string {
		return fmt.Sprintf(`{"delivery_id":%q,"status":%q,"occurred_at":%s}`, s.id, s.status, s.at)
	}
	keyed := func(s step) []kafka.Record {
		return []kafka.Record{record(s.id, fmt.Sprintf(`{"status":%q,"occurred_at":%s}`, s.status, s.at))}
	}
	shapes := map[string]struct {
		profile string
		render  func(step) []kafka.Record
	}{
		"key": {"event: {delivery_id: $key}", keyed},
		"header": {
			"aliases: {shop.CREATED: CREATED, shop.PICKED_UP: PICKED_UP, shop.DELIVERED: DELIVERED}\nevent: {status: $header.__TypeId__, except: {$header.__TypeId__: [shop.Rated]}}",
			func(s step) []kafka.Record {
				value := fmt.Sprintf(`{"deliveryId":%q,"occurredAt":%s}`, s.id, s.at)
				return []kafka.Record{record("O-1", value, "__TypeId__", "shop."+s.status), record("O-1", "5 stars", "__TypeId__", "shop.Rated")}
			},
		},
		"cloudevent": {"event: {delivery_id: $cloudevent.subject, status: $cloudevent.type, occurred_at: at, service: $topic}", func(s step) []kafka.Record {
			return []kafka.Record{record("", `{"at":`+s.at+`}`, "ce_specversion", "1.0", "ce_subject", s.id, "ce_type", s.status)}
		}},
		"sns": {"event: {delivery_id: Message.delivery_id, status: Message.status, occurred_at: Message.occurred_at}", func(s step) []kafka.Record {
			return []kafka.Record{record("", fmt.Sprintf(`{"Type":"Notification","Message":%q}`, native(s)))}
		}},
		"joined": {
			"aliases: {'done:true': DELIVERED, 'done:false': FAILED}\nevent: {delivery_id: {join: [$key.carrier, no]}, status: {join: [state, ok]}, occurred_at: at}",
			func(s step) []kafka.Record {
				state := strings.Replace(s.status, "DELIVERED", "done", 1)
				return []kafka.Record{record(`{"carrier":"`+s.id+`"}`, fmt.Sprintf(`{"no":701,"state":%q,"ok":true,"at":%s}`, state, s.at))}
			},
		},
		"pings": {"event: {only: {status: [created, picked-up, delivered]}}", func(s step) []kafka.Record {
			ping := fmt.Sprintf(`{"delivery_id":%q,"occurred_at":%s9,"lat":1.5`, s.id, s.at[:len(s.at)-1])
			return []kafka.Record{record("", native(s)), record("", ping+`}`), record("", ping+`,"status":null}`), record("", ping+`,"status":"ETA"}`)}
		}},
		"tables": {"event: {only: {source.table: [deliveries]}}", func(s step) []kafka.Record {
			change := func(table, row string) kafka.Record {
				return record("", `{"op":"c","source":{"table":"`+table+`"},"after":`+row+`}`)
			}
			return []kafka.Record{change("deliveries", native(s)), change("payments", native(step{s.id + "p", "FAILED", s.at}))}
		}},
		"mistyped":  {"event: {only: {status: [CRAETED]}}", func(s step) []kafka.Record { return []kafka.Record{record("", native(s))} }},
		"order-key": {"extends: built-in", keyed},
	}
	var sources []string
	var records []kafka.Record
	topics := map[string]int32{}
	for name, shape := range shapes {
		topic, file := d.Topic(name), filepath.Join(t.TempDir(), "profile.yaml")
		require.NoError(t, os.WriteFile(file, []byte("name: p\n"+shape.profile), 0o600))
		require.NoError(t, d.Client.CreateTopics(t.Context(), kafka.Topic{Name: topic, Partitions: 1}))
		sources, topics[topic] = append(sources, topic+"="+file), 1
		for i, s := range []step{{id: "1", status: "CREATED"}, {id: "2", status: "CREATED"}, {id: "1", status: "DELIVERED"}, {id: "2", status: "PICKED_UP"}} {
			for _, r := range shape.render(step{name + s.id, s.status, fmt.Sprint(harness.BaseTime.UnixMilli() + int64(i)*1000)}) {
				r.Topic = topic
				records = append(records, r)
			}
		}
	}
	d.Produce(records...)
	flag := "--sources=" + strings.Join(sources, ",")

	one := d.Serve("one", flag)
	harness.AwaitReady(t, one)
	d.AwaitSources(topics)

	counts := d.CountsAtEnd(one)
	require.Equal(t, map[string]int64{"PICKED_UP": 7}, harness.NonZero(counts.Counts))
	require.Equal(t, map[string]int64{"DELIVERED": 7}, harness.NonZero(counts.Closed))
	d.AwaitStatus(one, "joined2:701", "PICKED_UP")
	require.Equal(t, map[string]int64{"missing_field": 4}, d.DeadLetters())
	var warned []string
	for _, w := range counts.Warnings {
		warned = append(warned, w.Type+" "+w.Source)
	}
	require.ElementsMatch(t, []string{"events_ignored " + d.Topic("mistyped"), "events_refused " + d.Topic("order-key")}, warned)
	require.Contains(t, d.Run([]string{"dead-letters", "list"}, "--output=json").Stdout, "delivery_id: $key")
	d.MustRun([]string{"verify", "--from=events"}, flag)
}
