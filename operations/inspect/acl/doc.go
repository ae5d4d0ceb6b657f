// Package acl lists the Kafka ACLs that a deployment's principal needs on a cluster that
// denies by default, and finds the missing ones.
//
// [Required] is the minimal list: the service uses every entry. [Optional] adds the ACLs of
// individual features. [Commands] prints both as kafka-acls.sh commands. [Check] queries the
// cluster at startup and reports all missing ACLs together. Kafka does not report authorized
// operations on transactional IDs, so Check cannot find those; the service names them when
// authorization fails.
//
// This package grants nothing.
package acl
