// Package setup groups the commands for trying deliverystat and preparing a deployment: demo, profile, outbox,
// topics and simulate.
//
// Of the other groups in cmd/internal, these packages may import only operate, serving, repair and base.
package setup
