// Package wire reads and writes the Protobuf encoding of stored messages by hand: generated code
// allocates per field, and JSON is larger. Every message starts with a format version. Readers skip
// unknown fields and reject a newer version. codecs/deliverystat.proto is the schema.
package wire
