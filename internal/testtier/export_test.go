package testtier

const SlowTier = slowTier
