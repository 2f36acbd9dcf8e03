/**
 * Reads that do not go through the log: {@code ReadIndex} and leader leases (thesis §6.4).
 *
 * <p>May depend on the value types in {@code io.pekkoraft}. No I/O and no threads.
 */
package io.pekkoraft.internal.raft.rules.read;
