/**
 * The Raft log in memory: appending entries, matching them against those of the leader, and finding
 * the first conflict (§5.3).
 *
 * <p>May depend on the value types in {@code io.pekkoraft} and on {@code internal.common.util}. No
 * I/O and no threads.
 */
package io.pekkoraft.internal.raft.rules.log;
