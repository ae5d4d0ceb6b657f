// Package topics defines the topics of a deployment and the configuration that each needs so that
// no count is lost.
//
// [Specs] lists them, and [Inspect] compares the list with a cluster's topics without I/O.
// [Describe] and [Create] call the cluster. A [Finding] has one of three severities: broken makes
// the service wrong or unable to run, and is never accepted; unsafe can lose data in a failure,
// and is accepted only on request; a warning is only reported.
//
// This package never alters or deletes an existing topic. Only topics create creates them; serve
// just checks, because wrong settings silently corrupt counts.
package topics
