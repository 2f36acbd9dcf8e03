/**
 * Benchmarks of Pekko Raft that set up their own groups and print their results. {@code bench/run}
 * starts them by name, with {@code bench} as the working directory.
 */
package io.pekkoraft.bench.programs;
