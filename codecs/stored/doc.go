// Package stored reads and writes the Protobuf messages of the internal topics. Their schema is
// codecs/deliverystat.proto, whose field names stay as they were first stored.
//
// The messages of every release still decode, as the golden bytes in testdata check. Fields that later releases
// have added are skipped, and an unknown format version is an error. The bytes are not a public contract.
package stored
