package stored

import (
	"deliverystat/internal/wire"
	"deliverystat/model"
)

// The numbers below are those of deliverystat.proto.

func checkpointRowFields(p *model.CheckpointRow, c *wire.Coder) {
	c.Versioned()
	c.Text(2, &p.TopicID)
	c.Int(3, &p.Next)
	c.Int(4, &p.Position)
	c.Time(5, &p.StreamTime)
	c.Time(6, &p.Watermark)
	c.Time(7, &p.FirstRecord)
	c.Time(8, &p.LastRecord)
	wire.Repeated(c, 9, &p.Settings, model.Setting{}, settingFields)
	wire.Repeated(c, 10, &p.Recent, model.Recent{}, recentFields)
	wire.Repeated(c, 11, &p.Incidents, model.Incident{}, incidentFields)
	wire.Repeated(c, 12, &p.Sources, model.SourceOffsets{}, sourceOffsetsFields)
	c.Int32(13, &p.Partitions)
	wire.Repeated(c, 14, &p.Described, model.Setting{}, settingFields)
	wire.Repeated(c, 15, &p.Rejected, model.Series{}, seriesFields)
	c.Int(16, &p.Rows)
	wire.Optional(c, 17, &p.Endings, endingsFields)
	c.Text(18, (*string)(&p.SettingsLog))
	c.Bool(19, &p.Deferred)
	c.Text(20, &p.Scheduled)
	wire.Repeated(c, 21, &p.Deletes, model.Incident{}, incidentFields)
	c.Int(22, &p.Excess)
	c.Int(23, &p.Processed)
	c.Int(24, &p.Forwarded)
	wire.Optional(c, 26, &p.KeyForms, keyFormsFields)
	wire.Repeated(c, 27, &p.RejectedStatuses, model.RejectedStatus{}, rejectedStatusFields)
	wire.Optional(c, 28, &p.Backlog, backlogFields)
	wire.Repeated(c, 29, &p.Overruled, model.OverruledStatus{}, overruledStatusFields)
}

func backlogFields(b *model.Backlog, c *wire.Coder) {
	c.Int(1, &b.From)
	c.Int(2, &b.Until)
}

func keyFormsFields(f *model.KeyForms, c *wire.Coder) {
	c.Int(1, &f.Plain)
	c.Int(2, &f.Quoted)
	c.Int(3, &f.Wrapped)
}

func partitionSettingsFields(s *model.PartitionSettings, c *wire.Coder) {
	c.Int(1, &s.Number)
	c.Text(2, &s.Dimensions)
	c.Hash(3, &s.Proposed)
	c.Bool(4, &s.Deferred)
	c.Bool(5, &s.Pending)
	c.Bool(6, &s.PlainKeys)
}

func endingsFields(e *model.Endings, c *wire.Coder) {
	c.Int(1, &e.Reach)
	c.Int(2, &e.Until)
	c.Int(3, &e.InputStart)
	c.Int(4, &e.Generation)
	c.Int(5, &e.Epochs)
	c.Int(6, &e.LogStart)
	c.Int(7, &e.Swept)
	c.Int(8, &e.From)
	c.Int(9, &e.CompleteFrom)
}

func settingFields(s *model.Setting, c *wire.Coder) {
	c.Text(1, &s.Name)
	c.Text(2, &s.Value)
}

func countsCheckpointRowFields(p *model.CountsCheckpointRow, c *wire.Coder) {
	c.Versioned()
	c.Text(2, &p.TopicID)
	c.Int(3, &p.Next)
	wire.Repeated(c, 4, &p.Partitions, model.PartitionCounts{StreamTime: model.None, Watermark: model.None, Audit: model.Audit{At: model.None}}, partitionCountsFields)
	wire.Repeated(c, 5, &p.Topics, model.TopicLedger{}, topicLedgerFields)
	c.Int(6, &p.DifferSince)
	c.Int(7, &p.Rows)
}

func partitionCountsFields(p *model.PartitionCounts, c *wire.Coder) {
	c.Int32(1, &p.Partition)
	c.Text(2, &p.TopicID)
	c.Int(3, &p.Position)
	c.Time(4, &p.StreamTime)
	c.Time(5, &p.Watermark)
	c.Hash(6, &p.SettingsHash)
	c.Bool(7, &p.Full)
	c.Time(8, &p.Audit.At)
	wire.Repeated(c, 9, &p.Audit.Rows, model.StatusCount{}, statusCountFields)
	wire.Repeated(c, 10, &p.Audit.Table, model.StatusCount{}, statusCountFields)
	wire.Repeated(c, 12, &p.Incidents, model.Incident{}, incidentFields)
	c.Text(13, &p.Sources)
	wire.Repeated(c, 14, &p.Rejected, model.Balance{}, balanceFields)
	c.Hash(15, &p.SourcesHash)
	c.Hash(16, &p.OtherHash)
	c.Int(17, &p.Audit.DriftAt)
	wire.Optional(c, 18, &p.Settings, partitionSettingsFields)
	wire.Repeated(c, 19, &p.Unknown, model.UnknownStatus{}, unknownStatusFields)
	lastEventsFields(c, 20, &p.LastEvents)
	c.Int(23, &p.Excess)
	c.Int(25, &p.Forwarded)
	c.Bool(26, &p.WrappedKeys)
	wire.Optional(c, 27, &p.KeyForms, keyFormsFields)
	wire.Repeated(c, 29, &p.RejectedStatuses, model.RejectedStatus{}, rejectedStatusFields)
	wire.Repeated(c, 30, &p.Overruled, model.OverruledStatus{}, overruledStatusFields)
}

// AppendCheckpointRow appends the bytes of p.
func AppendCheckpointRow(b []byte, p *model.CheckpointRow) []byte {
	return wire.Append(b, p, checkpointRowFields)
}

// ReadCheckpointRow reads the bytes of a checkpoint row of latest-delivery.
func ReadCheckpointRow(b []byte) (*model.CheckpointRow, error) {
	return wire.Read(b, "checkpoint row", model.CheckpointRow{StreamTime: model.None, Watermark: model.None, FirstRecord: model.None, LastRecord: model.None}, checkpointRowFields)
}

// AppendCountsCheckpointRow appends the bytes of p.
func AppendCountsCheckpointRow(b []byte, p *model.CountsCheckpointRow) []byte {
	return wire.Append(b, p, countsCheckpointRowFields)
}

// ReadCountsCheckpointRow reads the bytes of the checkpoint row of count-per-status.
func ReadCountsCheckpointRow(b []byte) (*model.CountsCheckpointRow, error) {
	return wire.Read(b, "counts checkpoint row", model.CountsCheckpointRow{}, countsCheckpointRowFields)
}
