// Package corrections publishes events to the input in place of the system of record. It has
// what the commands import, reconcile, close and remove and the API share: flags, reading a file, following the
// table, encoding keys as the input's producers do, and waiting until the events are counted.
//
// Nothing here writes to a table. A correction is an ordinary event with a mark, so counts remain
// a function of the input, and the event order decides every race with the real producers.
// A rebuild would undo a write to the table, and existing ACLs would not cover a new topic.
package corrections
