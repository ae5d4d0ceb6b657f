// Package archive keeps closed deliveries for good: one Parquet object for each
// finished day of delivery-summaries, in a folder or in a bucket of S3.
//
// An object is a function of the log. Of each partition it has the records from
// the first one that is stamped that day or later up to the first one that is
// stamped the next day or later. So whoever finds a day missing writes it, and
// who writes it again writes the same bytes: a crash, a repeat and two runs at
// once need no lock, no group and no state but the objects themselves.
//
// [Archive.Run] decides which days to write, [Log] reads them, and a [Store] keeps
// them. What an object holds of the log stands in its metadata, an [Extent]: a day
// begins where the one before it ends, so each record is in exactly one object
// even if it was stamped late.
package archive
