//go:build !slow

package testtier

const slowTier = false
