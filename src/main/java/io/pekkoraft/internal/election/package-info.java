/**
 * The rules of leader election (§5.2): the term and vote of a peer, the counting of votes, and the
 * order of candidates. Also the classes that keep a busy process from timing out too early: {@code
 * MailboxClock} and {@code RecentDelays}.
 *
 * <p>May depend on the value types in {@code io.pekkoraft}. No I/O and no threads.
 */
package io.pekkoraft.internal.election;
