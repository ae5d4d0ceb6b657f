// Package chaos tries to make the service tell a wrong number.
//
// Writers fill the input and note what was acknowledged; readers ask every
// replica and note what was answered ([History]); meanwhile a schedule that is a
// pure function of a seed ([Plan]) kills, freezes and cuts off replicas and
// brokers. Afterwards [Check] judges every single answer by the reference model
// at the answer's own position. Since silence must not pass, it also says how
// much was answered, and the tests demand it.
//
// That check trusts the input topic. A second one does not: the [Oracle] counts what
// producers have had acknowledged on their own topics, while offsets are reset, records
// and topics deleted, and partitions added. Every answer must equal it, be stale, or
// have the warning that names the cause.
//
// The tests have the build tag chaos. `make chaos` lets each fault happen by itself
// (FAULT chooses some by a regular expression), and then a mixed schedule; `make soak`
// runs a long one, which has the slow faults too.
//
// What happens inside one process at each step of an epoch is shown elsewhere
// (processors/exactlyonce): here the binary is a black box.
package chaos
