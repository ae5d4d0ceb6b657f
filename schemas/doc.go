// Package schemas decodes records that were serialized with a schema registry: Avro, Protobuf and
// JSON in the Confluent wire format, as Kafka Connect and the serializers of all languages write
// them. The result is the JSON that a schemaless converter would have written, with a few types
// made explicit (avro.go), so every event decoder can read it. A source converts only the fields of
// Avro that its profile can read, and validates the others (selector.go, avroselect.go). Most events without
// an envelope need no JSON (avroproject.go).
//
// A [Registry] requests each schema once (registry.go). If the registry responds that a schema does
// not exist, the record is rejected. Any other failure says nothing about the record, so the
// request is retried. Only sources use a registry, so nothing downstream depends on it.
//
// The cost of a record is linear in its size, and bounded, although a few bytes can declare a
// million elements or a string of any length (limit.go).
package schemas
