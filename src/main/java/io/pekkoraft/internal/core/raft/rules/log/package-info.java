/**
 * The Raft log in memory: appending entries, matching them against those of the leader, and finding
 * the first conflict (§5.3).
 */
package io.pekkoraft.internal.core.raft.rules.log;
