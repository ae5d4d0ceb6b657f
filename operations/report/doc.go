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
package report
