// Package archive stores closed deliveries permanently: one Parquet object for each complete day
// of delivery-summaries, in a directory or an S3 bucket.
//
// An object is a function of the log. For each partition it holds the records from the first one with a
// timestamp of that day or later up to the first one with a timestamp of the next day or later. Writing a day
// is therefore idempotent: crashes, reruns and concurrent runs need no lock, no consumer group that tracks
// progress, and no state other than the objects.
//
// [Archive.Run] decides which days to write, [Log] reads them, and a [Store] holds them. The
// metadata of an object records its offsets, an [Extent]. A day starts where the previous one
// ends, so each record is in exactly one object even if its timestamp is out of order.
package archive
