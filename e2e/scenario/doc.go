// Package scenario has the producers and the input that several suites share. Each of these types embeds the
// previous one, and the first embeds a [harness.Deployment]:
//
//   - [Backdated] has records from past weeks, so that deliveries are evicted.
//   - [Correcting] has a profile that a test changes.
//   - [Feed] has producers with a usual rhythm, which may fall silent.
//   - [Notifying] has a consumer of notifications.
//   - [Rush] has two replicas and a busy producer.
//
// Paths are relative to the folder of a suite, which is directly below e2e.
package scenario
