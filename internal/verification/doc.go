// Package verification asks a running replica for the counts that package audit checks, and
// prints explanations.
package verification
