// Package syncproducer has the producers that wait until all in-sync replicas have their records: [Batch] writes
// without a transaction, and [Transactional] with one.
package syncproducer
