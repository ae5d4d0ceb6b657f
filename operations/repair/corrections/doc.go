// Package corrections publishes events to the input in place of the system of record. It has
// what the commands import, reconcile, close and remove and the API share: reading a file, following the
// table, encoding keys as the input's producers do, and waiting until the events are counted.
//
// Nothing here writes to a table. A correction is an ordinary event with a mark, so counts remain
// a function of the input, and the event order decides every race with the real producers.
// A rebuild would undo a write to the table, and existing ACLs would not cover a new topic.
//
// # Text that is not UTF-8
//
// A database can damage single characters, by cutting a value at a number of bytes.
//
//   - Such bytes have no effect in a column that is not read.
//   - In the ID, the status or the event time, they make the row invalid.
//   - In a dimension or an attribute, or in a row that the profile ignores, they make the row invalid for import.
//     reconcile does not compare the value, and exits with code 2 if more than 1% of the rows are like that.
//   - demo and profile check reject such a record, as serve would, and profile propose leaves it out. A header row, a
//     list of IDs, dead letters and holidays must have no such bytes.
package corrections
