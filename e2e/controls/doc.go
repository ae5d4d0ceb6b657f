// Package controls contains the mutation tests (`make controls`). Each one breaks an invariant that
// keeps counts or notifications exact, and requires a named test to fail with an expected message.
//
// A mutation is a source fragment and its replacement. The build overlays the mutated file on the
// original, so the work tree is not modified. If you change one of these fragments in the source,
// update it here too.
package controls
