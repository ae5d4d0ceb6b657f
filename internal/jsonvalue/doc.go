// Package jsonvalue validates JSON and represents its values without allocating. Numbers are
// kept as written and never pass through a float64.
package jsonvalue
