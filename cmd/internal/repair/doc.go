// Package repair groups the commands that correct the counts: reconcile, import, reread, close, remove and
// dead-letters.
//
// Of the other groups in cmd/internal, these packages may import only base.
//
// # Tables without endings
//
// A table of semantics versions 1 to 3 forgets a delivery at its eviction. An event behind the eviction watermark could
// revive such a delivery, so the commands do less:
//
//   - reread only adds events past the watermark, and reports the others. Of the input, it reads only the rejected and
//     skipped records, unless the input is named. The added events are native, and those from the input are marked as
//     imports. Their header deliverystat.reread names the original's topic, partition, offset and index.
//   - import leaves out the rows behind the watermark, and exits with code 1. That includes an import that is repeated
//     after the first day.
//   - reconcile compares closed rows only until their eviction. It rejects an export that is older than
//     --allowed-lateness less an hour.
//   - close does not find an evicted delivery.
//   - dead-letters replay --accept-late needs the deployment's --sources and --profile, and also sends events that are
//     already counted. It holds the terminal events in memory, which --partition limits.
//
// verify --from events cannot check the events behind the watermark either. If endings were enabled later, verify says
// "partly compared", and explain reports a difference as a note.
package repair
