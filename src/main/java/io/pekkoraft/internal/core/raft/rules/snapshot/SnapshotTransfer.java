package io.pekkoraft.internal.core.raft.rules.snapshot;

import io.pekkoraft.Term;

/**
 * Identifies one transfer of a snapshot from a leader to a follower. Each chunk and each reply
 * names its transfer, so that late messages of an earlier transfer are ignored.
 *
 * @param number increases with each transfer that the leader of {@code term} starts
 */
public record SnapshotTransfer(Term term, long number) {
  /** Whether this transfer was started after {@code other}, by the same leader or a later one. */
  public boolean isNewerThan(SnapshotTransfer other) {
    return term.equals(other.term) ? number > other.number : term.isNewerThan(other.term);
  }

  @Override
  public String toString() {
    return "transfer " + number + " of term " + term;
  }
}
