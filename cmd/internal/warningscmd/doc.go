// Package warningscmd is the commands warnings list and warnings acknowledge. It also reads the recorded
// warnings for verify and explain.
package warningscmd
