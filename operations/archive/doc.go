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
// # Settings for S3
//
//   - The credentials come from AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, from AWS_PROFILE with
//     ~/.aws, or from the role of the pod, container or instance. A profile may assume a role. A named profile without
//     credentials is an error.
//   - The region is AWS_REGION. Otherwise it is looked up at Amazon.
//   - The endpoint is --s3-endpoint, AWS_ENDPOINT_URL_S3, or the profile's endpoint_url with its region. For IPv6 at
//     Amazon, set AWS_USE_DUALSTACK_ENDPOINT=true.
//   - CA certificates come from AWS_CA_BUNDLE or the profile's ca_bundle.
//
// # Rare cases
//
//   - Without AWS_PROFILE, the endpoint_url and ca_bundle of the default profile apply only if that profile also
//     supplies the credentials.
//   - A record with an out-of-order timestamp is stored in the file of the neighboring offsets. Each run checks that
//     the files' offsets are contiguous.
//   - A run waits up to 16 minutes for open transactions.
//   - If tiered storage returns no records for five minutes, the run fails without writing the day, and can be
//     repeated.
//   - An object has the column arrived_at only if one of its summaries has an arrival. It has the column attributes
//     only if one has attributes or an arrival.
package archive
