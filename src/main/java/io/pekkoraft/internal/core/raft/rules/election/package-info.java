/**
 * The rules of leader election (§5.2): a peer's term and vote, and the counting of votes. {@code
 * MailboxClock} and {@code RecentDelays} prevent a busy process from timing out too early and
 * starting an unnecessary election.
 */
package io.pekkoraft.internal.core.raft.rules.election;
