// Package model has the types that all layers share, with the methods that need nothing else:
//
//   - A [Lifecycle] orders the values of [Status], and an [Event] reports one of them.
//   - A [Row] is the state of one delivery, and a [CheckpointRow] that of its partition.
//   - A [Tally] has the counts of one partition. [Counts] are their sum at a [Position].
//   - An [Incident] is the stored cause of a [Warning].
//   - A [LiveQuery] selects deliveries for a list.
//   - [Topics] has the names of a deployment's topics and consumer groups.
//
// Times are Unix nanoseconds. The encodings are in the packages below codecs. A row holds its [History], its
// [Corrections] and its [Schedule] in packed form, so only those three are encoded here.
package model
