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
//
// # Rare cases
//
//   - Without AWS_PROFILE, the endpoint_url and ca_bundle of the default profile apply only if that profile also
//     supplies the credentials.
//   - A record with an out-of-order timestamp is stored in the file of the neighboring offsets. Each run checks that
//     the files' offsets are contiguous.
//   - A run waits up to 16 minutes for open transactions.
package archive
