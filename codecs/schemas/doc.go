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
//
// # Requests
//
//   - serve checks the connection with GET /schemas/types. If a URL is unreachable or responds with HTTP 408, 429 or 5xx,
//     the next configured URL is tried.
//   - While Karapace starts, it reports existing schemas as unknown. So a partition also waits for an unknown schema in
//     the minute after the registry was unreachable, and while Karapace's /_health says that it is not ready.
//   - The key's schema is needed only if the value has no delivery ID, so binary keys such as UUIDs need no registry.
//
// # Speed and headers
//
//   - Avro is fastest without an envelope, and without profile paths through maps or arrays. A record is slower to
//     decode if it has several events, an envelope other than Debezium's, or a recursive, fixed, time-*,
//     local-timestamp-* or VariableScaleDecimal value.
//   - Producers sometimes copy headers from other records. A schema ID before the value is therefore tried first, and a
//     JSON value needs no schema.
//   - IDs above 2³¹ − 1 are rejected without a lookup.
package schemas
