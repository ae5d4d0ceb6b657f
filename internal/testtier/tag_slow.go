//go:build slow

package testtier

const slowTier = true
