// Package table reads the two tables and the endings from Kafka, without a state store. verify, explain, reread and
// the corrections all use this package, so that a check cannot disagree with a repair about what the table holds.
// The package decides as the processors do, and writes nothing.
//
// The rows of a partition are consistent only at a checkpoint row, which ends each epoch.
//
//   - checkpointrows.go reads only the newest checkpoint rows, and derives offsets and sources from them.
//   - counts.go follows the counts table as a replica does.
//   - rows.go streams the rows up to the newest checkpoint row, for commands that cannot hold the table in memory.
//   - snapshot.go keeps the rows of an earlier position, which verify needs. It must hold back each epoch until it knows the epoch's position.
//   - endings.go streams the endings that belong to a checkpoint row.
//   - position.go and findendings.go find the rows and the endings of a few deliveries, by searching backward.
//   - delivery.go derives the row and the ending of one delivery from the stored values.
//   - partitions.go checks that the input has as many partitions as the tables were built for.
//   - profiles.go decodes the settings of a checkpoint row.
//   - settings.go finds the settings with which an offset of the input was processed.
//   - record.go reads a record of the input, of a source or of the dead letter topic.
package table
