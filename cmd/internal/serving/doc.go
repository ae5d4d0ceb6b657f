// Package serving groups the replicated service and the commands about its processes: serve, leave and version.
//
// Of the other groups in cmd/internal, these packages may import only repair and base.
package serving
