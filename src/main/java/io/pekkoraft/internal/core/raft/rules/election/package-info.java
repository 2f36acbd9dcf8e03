/**
 * The rules of leader election (§5.2): the term and vote of a peer, the counting of votes, and the
 * order of candidates. {@code MailboxClock} and {@code RecentDelays} keep a busy process from
 * timing out too early.
 */
package io.pekkoraft.internal.core.raft.rules.election;
