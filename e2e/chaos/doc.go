// Package chaos injects faults to try to make the service report a wrong count.
//
// Writers produce to the input and record what was acknowledged; readers query every replica and
// record the responses ([History]). Meanwhile a schedule that is a pure function of a seed
// ([Plan]) kills, freezes and disconnects replicas and brokers. Afterwards [Check] compares every
// response with the reference model at that response's position. It also reports how many
// requests succeeded, and the tests assert on that, so an unavailable service cannot pass.
// [CheckNew] runs after each fault, and a wrong response ends the schedule.
//
// The replicas also write notifications. Raised and cleared must alternate, none may report an earlier state
// of its delivery again, and in the end the open ones must be the stuck deliveries of the reference model.
//
// That check trusts the input topic. The [Oracle] does not: it counts the records acknowledged to
// producers on their own topics, while offsets are reset, records and topics are deleted, and
// partitions are added. Every response must match it, be stale, or carry a warning that names the
// cause. At rest, the acknowledged records must equal those that are counted, ignored or outstanding.
// The repairs that warnings prescribe are run as they are printed.
//
// The tests have the build tag chaos. `make chaos` injects each fault separately (FAULT selects
// faults by regular expression) and then runs a mixed schedule; `make soak` runs a long schedule
// that includes the slow faults. With SOURCE=1 the writers use a source, and each of its events must
// reach the input exactly once.
//
// The binary is a black box here. The tests of kafka/exactlyonce cover failures at each step
// of an epoch within one process.
package chaos
