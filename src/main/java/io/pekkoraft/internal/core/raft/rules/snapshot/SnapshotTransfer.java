package io.pekkoraft.internal.core.raft.rules.snapshot;

import io.pekkoraft.Term;

/**
 * Identifies one transfer of a snapshot from a leader to a follower. Each chunk and each reply
 * carries this identifier, so that delayed messages of an earlier transfer can be ignored.
 *
 * @param term the term of the leader that sends the snapshot
 * @param number a counter that increases with each transfer that the leader of {@code term} starts
 */
public record SnapshotTransfer(Term term, long number) {
  /**
   * Returns true if this transfer was started after {@code other}, either by the same leader or by
   * the leader of a later term.
   */
  public boolean isNewerThan(SnapshotTransfer other) {
    return term.equals(other.term) ? number > other.number : term.isNewerThan(other.term);
  }

  @Override
  public String toString() {
    return "transfer " + number + " of term " + term;
  }
}
