package io.pekkoraft.testkit;

import static java.util.stream.Collectors.toSet;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RequestVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.VoteReply;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Checks the rules of elections (§5.2) during a simulated run: a term has at most one leader, a
 * peer casts at most one vote in a term, a vote is durable before it is sent, and a leader has the
 * votes of a quorum. It is one of the {@link Oracles}, the checkers that observe a run and fail it
 * when a rule is violated.
 */
final class ElectionOracle {
  private final Oracles.Violations violations;
  private final DiskModels disks;
  private final ConfigurationOracle configurations;
  private final TreeMap<Term, PeerId> leaders = new TreeMap<>();
  private final Map<VoterInTerm, PeerId> votes = new HashMap<>();

  /**
   * For each peer, the newest term in which the peer has requested or granted a vote, sent {@code
   * AppendEntries}, or acknowledged entries. The term is forgotten when the peer loses its disk or
   * the end of its log.
   */
  private final Map<PeerId, Term> newestSentTerm = new TreeMap<>();

  /**
   * The key under which a vote is recorded. The voter is identified by the model of its disk
   * instead of by its peer id, because a peer that has lost its disk has forgotten its vote and may
   * vote again in the same term. {@link DiskModels} creates a new model after each such loss.
   */
  private record VoterInTerm(PersistentState disk, Term term) {}

  ElectionOracle(
      Oracles.Violations violations, DiskModels disks, ConfigurationOracle configurations) {
    this.violations = violations;
    this.disks = disks;
    this.configurations = configurations;
  }

  /**
   * Returns the leader of the newest term that has had a leader, or empty if no leader has been
   * elected yet.
   */
  Optional<PeerId> lastLeader() {
    return Optional.ofNullable(leaders.lastEntry()).map(Map.Entry::getValue);
  }

  /** Returns the newest term that has had a leader, or term 0 if no leader has been elected yet. */
  Term newestTerm() {
    return leaders.isEmpty() ? Term.ZERO : leaders.lastKey();
  }

  /** Returns the number of terms that have had a leader. */
  int termsWithLeader() {
    return leaders.size();
  }

  void sent(PeerId from, PeerId to, PeerMessage message) {
    requireMonotonicTerm(from, message);
    if (message instanceof AppendEntries append) {
      requireOneLeader(from, append.term());
    } else if (message instanceof VoteReply vote && vote.granted()) {
      requireOneVote(from, vote.term(), to, "a vote is sent only when it is durable");
    } else if (message instanceof RequestVote request) {
      requireOneVote(
          from, request.term(), from, "a candidate's own vote is durable before it requests votes");
    }
  }

  private void requireMonotonicTerm(PeerId from, PeerMessage message) {
    var actsInTerm =
        message instanceof AppendEntries
            || message instanceof AppendAccepted
            || message instanceof RequestVote
            || (message instanceof VoteReply vote && vote.granted());
    if (actsInTerm) {
      var before = newestSentTerm.put(from, message.term());
      violations.require(
          before == null || !before.isNewerThan(message.term()),
          "a peer never acts in an older term: %s sends %s after a message of term %s",
          from,
          message,
          before);
    }
  }

  private void requireOneVote(PeerId voter, Term term, PeerId candidate, String rule) {
    var other = votes.putIfAbsent(new VoterInTerm(disks.of(voter), term), candidate);
    violations.require(
        other == null || other.equals(candidate),
        "one vote per term (§5.2): %s voted in term %s for %s and for %s",
        voter,
        term,
        other,
        candidate);
    violations.require(
        disks.of(voter).holdsVote(term, candidate),
        rule + ": %s votes for %s in term %s",
        voter,
        candidate,
        term);
  }

  private void requireOneLeader(PeerId peer, Term term) {
    var other = leaders.putIfAbsent(term, peer);
    violations.require(
        other == null || other.equals(peer),
        "Election Safety (§5.2): term %s has the leaders %s and %s",
        term,
        other,
        peer);
  }

  void elected(PeerId leader, Term term) {
    requireOneLeader(leader, term);
    var voters =
        disks.peers().stream().filter(voter -> hasVoted(voter, term, leader)).collect(toSet());
    violations.require(
        configurations.electedByQuorum(leader, term, voters),
        "a leader is elected by a quorum of the configuration in its log (§6):"
            + " %s in term %s by %s of %s",
        leader,
        term,
        voters,
        disks.of(leader).configuration());
  }

  private boolean hasVoted(PeerId voter, Term term, PeerId candidate) {
    return candidate.equals(votes.get(new VoterInTerm(disks.of(voter), term)))
        || (voter.equals(candidate) && disks.of(voter).holdsVote(term, candidate));
  }

  void diskLost(PeerId peer) {
    newestSentTerm.remove(peer);
  }
}
