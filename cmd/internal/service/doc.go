// Package service wires the processors, views, API and admin server, and orders their startup and
// shutdown. The commands serve and demo run it.
//
//	New  ──▶ listen on both addresses
//	Run  ──▶ serve the admin endpoints and the API (not ready, 503)
//	     ──▶ connect to Kafka
//	     ──▶ check the topics, and that the keys match --key-partitioner
//	     ──▶ run views and processors                      ──▶ ready once recovered
//	stop ──▶ not ready ──▶ drain delay ──▶ API ──▶ processors (last commit) ──▶ views ──▶ admin
//
// A Kafka outage never ends Run: the service logs it and retries. Run returns an error with an
// exit code for unusable topics or settings, a duplicate instance ID, or a shutdown timeout.
package service
