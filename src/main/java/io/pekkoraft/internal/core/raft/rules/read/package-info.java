/** Reads that do not go through the log: {@code ReadIndex} and leader leases (thesis §6.4). */
package io.pekkoraft.internal.core.raft.rules.read;
