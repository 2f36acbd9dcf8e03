/**
 * The rules for reads that are answered without appending an entry to the log: the ReadIndex
 * protocol and leader leases (thesis §6.4), and reads that accept a state of limited staleness.
 */
package io.pekkoraft.internal.core.raft.rules.read;
