// Package harness runs the deliverystat binary for black-box tests. It uses only the service's public interface:
// commands, flags, HTTP and topics.
//
// A [Deployment] is one installation of the service, and [Eventually] waits for a condition. A suite calls [Main]
// from its TestMain. A typical test:
//
//	t.Parallel()
//	d := harness.Install(t)
//	d.Produce(d.Record("D-1", "CREATED", 0))
//	r := d.Serve("one")
//	require.EqualValues(t, 1, d.CountsAtEnd(r).Live)
//
// Functions fail the test instead of returning errors. Processes end with their test, and a failed test keeps their
// logs in e2e/.cache/failed.
package harness
