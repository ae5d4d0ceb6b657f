// Package serve has the commands about the processes of the service. serve runs package service against a Kafka
// cluster, leave removes a stopped replica from its consumer groups, and version describes the binary.
package serve
