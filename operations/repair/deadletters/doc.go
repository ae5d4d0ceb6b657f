// Package deadletters reads the records that the processors rejected, and replays selected ones
// to the input.
//
// A dead letter is the rejected record with additional headers (see [deliverystat/processors]).
// A replay removes those headers, except for the one that settles the event in the ledger. The
// dead letter stays in its topic. Replaying it twice produces a duplicate event, which counts once.
package deadletters
