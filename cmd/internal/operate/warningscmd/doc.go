// Package warningscmd is the commands warnings list and warnings acknowledge.
package warningscmd
