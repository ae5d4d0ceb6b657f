package process

// KeepCompilerThreads is a flag of the JVM. Without it, idle compiler threads end, and [Process.CompilerCPU] misses their time.
const KeepCompilerThreads = "-XX:-UseDynamicNumberOfCompilerThreads"
