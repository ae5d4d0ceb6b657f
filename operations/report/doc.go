// Package report computes the figures of a period from delivery-summaries: the outcomes, the arrivals, the on-time
// rates and the first attempts.
//
// Every figure equals that of the SQL in docs/reference/archive, so a rule that changes here must change there too.
// [Read] checks that Kafka still has the period, and reads one partition after another. All summaries of an ID are in
// one partition, so only the deliveries of that partition are in memory.
//
//   - period.go has the period, and query.go the grouping and the filters.
//   - judge.go decides what one summary adds to the [Figures].
//   - fold.go decides which summaries of an ID count.
//
// Kafka does not say when a deleted record was written. So a partition that has lost records counts as incomplete up to
// its oldest remaining record, or up to now if it is empty.
//
// The command's CSV has one column for each outcome, and begins with a byte order mark. A value that looks like a
// formula gets a leading apostrophe, and one that looks like a number or a date is written as ="007". In a grouping,
// the largest value comes first, and the row (none) has the deliveries without a value. By day, only days with a
// closing have a row.
package report
