package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import java.util.List;
import java.util.Optional;

/**
 * The persistent state of a {@link ProbedPeer}, as defined in Figure 2 of the Raft paper. A test
 * uses this record to set the state with which the peer starts, and to inspect what the peer has
 * stored.
 *
 * @param currentTerm the latest term that the peer has stored
 * @param votedFor the candidate for which the peer voted in {@code currentTerm}, or empty if the
 *     peer has stored no vote in that term
 * @param log the log entries, starting at index 1. After a snapshot, the list contains only the
 *     entries that the snapshot has not replaced
 */
public record Persisted(Term currentTerm, Optional<PeerId> votedFor, List<Rpc.Entry> log) {
  /**
   * Creates a persistent state with a copy of {@code log}.
   *
   * @throws IllegalArgumentException if the terms of the entries decrease, or exceed {@code
   *     currentTerm}
   */
  public Persisted {
    log = List.copyOf(log);
    for (var i = 0; i < log.size(); i++) {
      var next = i + 1 < log.size() ? log.get(i + 1).term() : currentTerm;
      if (log.get(i).term().isNewerThan(next)) {
        throw new IllegalArgumentException(
            "The terms of a log must not decrease or exceed the current term, "
                + currentTerm
                + ", but are "
                + log.stream().map(Rpc.Entry::term).toList()
                + ".");
      }
    }
  }

  /**
   * Returns the state of a peer that is in {@code currentTerm}, has not voted in that term, and has
   * an empty log.
   */
  public static Persisted inTerm(Term currentTerm) {
    return new Persisted(currentTerm, Optional.empty(), List.of());
  }

  /**
   * Returns a copy of this state in which the peer has voted for {@code candidate} in the current
   * term.
   */
  public Persisted withVote(PeerId candidate) {
    return new Persisted(currentTerm, Optional.of(candidate), log);
  }

  /**
   * Returns a copy of this state whose log consists of the given entries.
   *
   * @throws IllegalArgumentException if the terms of the entries decrease, or exceed the current
   *     term
   */
  public Persisted withLog(Rpc.Entry... entries) {
    return new Persisted(currentTerm, votedFor, List.of(entries));
  }
}
