package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import java.util.List;
import java.util.Optional;

/**
 * What a {@link ProbedPeer} has on its disk: the persistent state of Figure 2.
 *
 * @param votedFor the candidate that got the peer's vote in {@code currentTerm}
 * @param log the entries from index 1 on; after a snapshot, only those that it has not replaced
 */
public record Persisted(Term currentTerm, Optional<PeerId> votedFor, List<Rpc.Entry> log) {
  /**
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

  /** The state of a peer that has not voted in its term, and has an empty log. */
  public static Persisted inTerm(Term currentTerm) {
    return new Persisted(currentTerm, Optional.empty(), List.of());
  }

  /** The same state with a vote for {@code candidate}. */
  public Persisted withVote(PeerId candidate) {
    return new Persisted(currentTerm, Optional.of(candidate), log);
  }

  /** The same state with these entries as its whole log. */
  public Persisted withLog(Rpc.Entry... entries) {
    return new Persisted(currentTerm, votedFor, List.of(entries));
  }
}
