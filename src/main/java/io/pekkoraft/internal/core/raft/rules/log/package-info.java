/**
 * The in-memory Raft log and its entries. {@code RaftLog} appends entries, matches them against the
 * leader's entries, and finds the first conflict (§5.3).
 */
package io.pekkoraft.internal.core.raft.rules.log;
