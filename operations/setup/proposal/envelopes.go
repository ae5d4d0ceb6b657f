package proposal

import (
	"encoding/json"
	"slices"

	"github.com/tidwall/gjson"

	"deliverystat/codecs/changeevent"
)

// unwrap removes the envelopes that the decoder removes before it applies a profile: JSON in a string, Kafka Connect's
// schema and payload, CloudEvents, outbox rows and change events. unwrap collects the fields of the envelopes in r, and
// returns the events inside.
func (s *Sample) unwrap(text []byte, r *row) (events []gjson.Result) {
	if len(text) > 5 && text[0] == 0 { // the frame of a schema registry
		text = text[5:]
	}
	if !json.Valid(text) {
		return nil
	}
	v, at := gjson.ParseBytes(text), place{root: "$value", outer: true}
	beside := func(at place, inner ...string) {
		for key, member := range v.ForEach {
			if !slices.Contains(inner, key.Str) {
				s.collect(member, at.to(key.Str), &r.values)
			}
		}
	}
	for range 5 {
		v = unquoted(v)
		s.outbox = s.outbox || isOutbox(v)
		inner := "payload"
		change, isChange := changeevent.Of(v)
		switch payload := unquoted(v.Get(inner)); {
		case v.Get("specversion").Exists() && v.Get("data").Exists():
			inner = "data"
			beside(place{root: "$cloudevent", outer: true}, inner)
		case isChange && r.op == changeevent.Invalid:
			events = s.change(&change, v, r)
			if len(events) != 1 {
				return events
			}
			v, at = events[0], at.to(change.Field)
			continue
		case v.Get("schema").Exists() && payload.Exists():
		case isOutbox(v) && r.op == changeevent.Update: // marking a row as published is not an event
			return nil
		case isOutbox(v) && payload.Exists():
			r.op = changeevent.Invalid
			beside(at, inner)
		default:
			return []gjson.Result{v}
		}
		v, at = v.Get(inner), at.to(inner)
	}
	return nil
}

func isOutbox(v gjson.Result) bool {
	return v.Get("aggregateid").Exists() || v.Get("aggregate_id").Exists() || v.Get("aggregateId").Exists()
}
