// Package verify is the commands verify and explain. Package audit does their recounts.
package verify
