// Package correct has the commands that correct the counts: reconcile, import, reread, close, remove and
// dead-letters. The packages in operations/repair do their work, and have the tests of the first three.
package correct
