// Package correct groups the commands that correct the counts: reconcile, import, reread, close, remove and
// dead-letters.
//
// Of the other groups in cmd/internal, these packages may import only base.
package correct
