package stored_test

import (
	"math"

	"pgregory.net/rapid"

	"deliverystat/model"
	"deliverystat/model/attr"
)

// Generators of the values that the service writes.

var (
	anyTime     = rapid.OneOf(rapid.Int64(), rapid.SampledFrom([]int64{0, -1, model.None + 1, math.MaxInt64}))
	anyNoneTime = rapid.OneOf(anyTime, rapid.Just(int64(model.None)))
	anyOffset   = rapid.OneOf(rapid.Int64(), rapid.SampledFrom([]int64{0, -1, 1 << 40}))
	anyText     = rapid.OneOf(rapid.Just(""), rapid.StringN(0, 20, 256), rapid.SampledFrom([]string{"서울", "courier-a"}))
	anyHash     = rapid.OneOf(rapid.Uint64(), rapid.Just(uint64(0)))
)

// anyStatus draws a status that an event can have: not ABANDONED.
func anyStatus(l *model.Lifecycle) *rapid.Generator[model.Status] {
	return rapid.Custom(func(t *rapid.T) model.Status {
		return model.Status(rapid.IntRange(0, int(l.Abandoned())-1).Draw(t, "status"))
	})
}

func anyOrderKey(l *model.Lifecycle) *rapid.Generator[model.OrderKey] {
	return rapid.Custom(func(t *rapid.T) model.OrderKey {
		k := model.OrderKey{
			OccurredAt: anyTime.Draw(t, "occurred_at"),
			Status:     anyStatus(l).Draw(t, "status"),
			Sequence:   anyOffset.Draw(t, "sequence"),
			EventID:    anyText.Draw(t, "event_id"),
			Hash:       anyHash.Draw(t, "hash"),
		}
		k.ZeroSequence = k.Sequence == 0 && rapid.Bool().Draw(t, "sequenced")
		return k
	})
}

// anyRawStatus draws a name that a producer may have sent for s, "" for its own.
func anyRawStatus(l *model.Lifecycle, s model.Status) *rapid.Generator[string] {
	if s == model.Unknown {
		return anyText
	}
	return rapid.SampledFrom(append([]string{""}, l.Info(s).Aliases...))
}

func anyRow(l *model.Lifecycle) *rapid.Generator[*model.Row] {
	return rapid.Custom(func(t *rapid.T) *model.Row {
		r := &model.Row{
			Latest:         anyOrderKey(l).Draw(t, "winner"),
			SkippedEnding:  rapid.Bool().Draw(t, "skipped ending"),
			RememberedFrom: rapid.Int64().Draw(t, "remembered from"),
			Source:         model.SourceMark(rapid.Uint16().Draw(t, "source")),
			ForgottenUntil: rapid.Int64().Draw(t, "forgotten until"),
		}
		r.RawStatus = anyRawStatus(l, r.Latest.Status).Draw(t, "raw")
		for a := range r.Dimensions {
			r.Dimensions[a].Value = anyText.Draw(t, "attribute")
			switch rapid.IntRange(0, 2).Draw(t, "keyed") {
			case 1:
				k := anyOrderKey(l).Draw(t, "key")
				r.Dimensions[a].Key = &k
			case 2: // by the event that carried the first
				r.Dimensions[a].Key = r.Dimensions[0].Key
			}
		}
		for s := model.Unknown; s < l.Abandoned(); s++ {
			if rapid.Bool().Draw(t, "seen") {
				first := anyTime.Draw(t, "first")
				last := rapid.OneOf(rapid.Just(first), anyTime).Draw(t, "last")
				r.Timeline = append(r.Timeline, model.StatusTimes{Status: s, First: first, Last: last})
			}
		}
		r.Repeats = append(r.Repeats, rapid.SliceOfN(anyTime, 0, 3).Draw(t, "repeats")...)
		for range rapid.IntRange(0, 3).Draw(t, "scheduled") {
			k, optional := anyOrderKey(l).Draw(t, "key"), rapid.OneOf(rapid.Just(int64(0)), anyTime)
			r.Schedule = append(r.Schedule, model.Scheduled{
				PromisedBy: optional.Draw(t, "promise"), StartsAt: optional.Draw(t, "start"),
				OccurredAt: k.OccurredAt, Status: k.Status, Sequence: k.Sequence, ZeroSequence: k.ZeroSequence && k.Sequence == 0,
			})
		}
		if rapid.Bool().Draw(t, "thinned") {
			r.ThinnedUntil, r.PartialUntil = anyTime.Draw(t, "thinned"), anyTime.Draw(t, "partial")
		}
		if rapid.Bool().Draw(t, "attributes") {
			r.Attributes = attr.Of(attr.Value{Name: "courier", Text: anyText.Draw(t, "courier")})
			if rapid.Bool().Draw(t, "replaced") {
				r.ReplacedAttributes = attr.Of(attr.Value{Name: "courier", Text: anyText.Draw(t, "earlier courier")})
			}
		}
		if rapid.Bool().Draw(t, "summarized") {
			r.Summarized = model.Closing{
				Status:   rapid.OneOf(anyStatus(l), rapid.Just(l.Abandoned())).Draw(t, "closing"),
				ClosedAt: anyTime.Draw(t, "closed_at"),
			}
		}
		return r
	})
}

var anyCheckpointRow = rapid.Custom(func(t *rapid.T) *model.CheckpointRow {
	p := &model.CheckpointRow{
		TopicID:     anyText.Draw(t, "topic"),
		Next:        anyOffset.Draw(t, "next"),
		Position:    anyOffset.Draw(t, "position"),
		StreamTime:  anyNoneTime.Draw(t, "clock"),
		Watermark:   anyNoneTime.Draw(t, "horizon"),
		FirstRecord: anyNoneTime.Draw(t, "first"),
		LastRecord:  anyNoneTime.Draw(t, "last"),
	}
	for range rapid.IntRange(0, 5).Draw(t, "settings") {
		p.Settings = append(p.Settings, model.Setting{Name: anyText.Draw(t, "name"), Value: anyText.Draw(t, "value")})
	}
	p.Recent = anyRecent.Draw(t, "recent")
	p.Incidents, p.Sources = anyIncidents.Draw(t, "incidents"), anySourceOffsets.Draw(t, "sources")
	return p
})

var anyRecent = rapid.Custom(func(t *rapid.T) []model.Recent {
	var all []model.Recent
	for range rapid.IntRange(0, 3).Draw(t, "topics") {
		r := model.Recent{
			Source: anyText.Draw(t, "source"), Partition: rapid.Int32().Draw(t, "partition"),
			Period: anyOffset.Draw(t, "period"), Events: anyOffset.Draw(t, "events"),
		}
		for range rapid.IntRange(0, 3).Draw(t, "reasons") {
			r.Rejected = append(r.Rejected, model.ReasonCount{Reason: model.Reason(anyText.Draw(t, "reason")), Events: anyOffset.Draw(t, "refused")})
		}
		all = append(all, r)
	}
	return all
})

var anyCountsCheckpointRow = rapid.Custom(func(t *rapid.T) *model.CountsCheckpointRow {
	p := &model.CountsCheckpointRow{TopicID: anyText.Draw(t, "topic"), Next: anyOffset.Draw(t, "next")}
	for range rapid.IntRange(0, 5).Draw(t, "partitions") {
		p.Partitions = append(p.Partitions, model.PartitionCounts{
			Partition:    rapid.Int32().Draw(t, "partition"),
			TopicID:      anyText.Draw(t, "topic"),
			Position:     anyOffset.Draw(t, "position"),
			StreamTime:   anyNoneTime.Draw(t, "clock"),
			Watermark:    anyNoneTime.Draw(t, "horizon"),
			SettingsHash: anyHash.Draw(t, "hash"),
			Full:         rapid.Bool().Draw(t, "full"),
			Audit: model.Audit{
				At: anyNoneTime.Draw(t, "audited"), Rows: anyStatusCounts.Draw(t, "rows"), Table: anyStatusCounts.Draw(t, "table"),
			},
			Incidents: anyIncidents.Draw(t, "incidents"), Sources: anyText.Draw(t, "sources"),
		})
	}
	return p
})

var anyStatusCounts = rapid.Custom(func(t *rapid.T) []model.StatusCount {
	var counts []model.StatusCount
	for range rapid.IntRange(0, 6).Draw(t, "statuses") {
		counts = append(counts, model.StatusCount{
			Status: anyText.Draw(t, "status"), Live: anyOffset.Draw(t, "live"), Closed: anyOffset.Draw(t, "closed"),
		})
	}
	return counts
})

var anyTally = rapid.Custom(func(t *rapid.T) *model.Tally {
	tally := &model.Tally{
		Partition:    rapid.Int32().Draw(t, "partition"),
		TopicID:      anyText.Draw(t, "topic"),
		Full:         rapid.Bool().Draw(t, "full"),
		Part:         rapid.Int32().Draw(t, "part"),
		Parts:        rapid.Int32().Draw(t, "parts"),
		Position:     anyOffset.Draw(t, "position"),
		StreamTime:   anyNoneTime.Draw(t, "clock"),
		Watermark:    anyNoneTime.Draw(t, "horizon"),
		SettingsHash: anyHash.Draw(t, "hash"),
		Check:        rapid.Bool().Draw(t, "check"),
		Audited:      anyNoneTime.Draw(t, "audited"),
		Drift:        anyStatusCounts.Draw(t, "drift"),
		Incidents:    anyIncidents.Draw(t, "incidents"),
		Sources:      anyText.Draw(t, "sources"),
	}
	for range rapid.IntRange(0, 8).Draw(t, "scopes") {
		tally.Scopes = append(tally.Scopes, model.ScopeCounts{
			Scope: anyText.Draw(t, "scope"), Counts: anyStatusCounts.Draw(t, "counts"),
		})
	}
	return tally
})
