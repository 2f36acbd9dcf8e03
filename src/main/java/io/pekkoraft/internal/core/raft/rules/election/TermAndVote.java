package io.pekkoraft.internal.core.raft.rules.election;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import java.util.Optional;

/**
 * A peer's current term and its vote in that term (the persistent state in Figure 2 of the Raft
 * paper). Only a newer term clears the vote.
 */
public record TermAndVote(Term term, Optional<PeerId> votedFor) {
  /**
   * Returns the state in a newer term, in which the peer has not voted yet.
   *
   * @throws IllegalStateException if {@code newer} is not newer than the current term
   */
  public TermAndVote inTerm(Term newer) {
    if (!newer.isNewerThan(term)) {
      throw new IllegalStateException(
          "The next term must be newer than term " + term + ", but is " + newer);
    }
    return new TermAndVote(newer, Optional.empty());
  }

  /**
   * Returns the state after a vote for {@code candidate}.
   *
   * @throws IllegalStateException if the peer has voted for another candidate in this term
   */
  public TermAndVote votingFor(PeerId candidate) {
    if (!mayVoteFor(candidate)) {
      throw new IllegalStateException(
          "Can't vote for "
              + candidate
              + " in term "
              + term
              + ": already voted for "
              + votedFor.get());
    }
    return new TermAndVote(term, Optional.of(candidate));
  }

  /**
   * Returns true if the peer has not voted in this term, or has already voted for {@code candidate}
   * (§5.2).
   */
  public boolean mayVoteFor(PeerId candidate) {
    return votedFor.isEmpty() || votedFor.get().equals(candidate);
  }
}
