package io.pekkoraft.admin;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.InternalApi;

/**
 * The members (peers) of a Raft group: its voters and learners (§6). While the group changes from
 * one set of voters to another, the configuration is <em>joint</em>, and every decision needs a
 * majority of each set.
 *
 * <p>The configuration also records the {@link Incarnation} of each peer, which is a number,
 * usually random, that is chosen when the peer's data is first stored on a disk. This lets the
 * group recognize a peer that has returned with an empty disk.
 *
 * @param voters the peers that vote. In a joint configuration, these are the new voters
 * @param outgoing the old voters, which also vote while the configuration is joint. The set is
 *     empty if the configuration is not joint
 * @param learners the peers that receive the log and do not vote (thesis §4.2.1). The set may
 *     contain an outgoing voter, which votes until the group leaves the joint configuration and is
 *     a learner afterwards
 * @param incarnations the incarnation that the group has recorded for each peer. The map has no
 *     entry for a peer whose incarnation is not known yet. A recorded incarnation does not change
 *     while the peer belongs to the group, and votes and acknowledgments from another incarnation
 *     of the peer do not count
 */
@ApiMayChange
public record Configuration(
    SortedSet<PeerId> voters,
    SortedSet<PeerId> outgoing,
    SortedSet<PeerId> learners,
    SortedMap<PeerId, Incarnation> incarnations) {
  /**
   * The maximum number of peers that receive the log, including those that are being added or
   * removed.
   */
  public static final int MAX_PEERS = 64;

  /** The configuration of a peer that belongs to no group yet. */
  public static final Configuration NONE =
      new Configuration(
          PeerId.setOf(), PeerId.setOf(), PeerId.setOf(), Collections.emptySortedMap());

  public Configuration {
    voters = PeerId.sorted(voters);
    outgoing = PeerId.sorted(outgoing);
    learners = PeerId.sorted(learners);
    incarnations = Collections.unmodifiableSortedMap(new TreeMap<>(incarnations));
    if (voters.isEmpty() && !(outgoing.isEmpty() && learners.isEmpty())) {
      throw new IllegalArgumentException(
          "A group needs at least one voter, but has only the outgoing voters "
              + outgoing
              + " and the learners "
              + learners
              + ".");
    }
    if (learners.stream().anyMatch(voters::contains)) {
      throw new IllegalArgumentException(
          "A peer cannot be both a voter and a learner, but some of the voters "
              + voters
              + " are among the learners "
              + learners
              + ".");
    }
    var all = union(union(voters, outgoing), learners);
    if (all.size() > MAX_PEERS) {
      throw new IllegalArgumentException(
          "A group can have at most " + MAX_PEERS + " peers, but there are " + all.size() + ".");
    }
    if (!all.containsAll(incarnations.keySet())) {
      throw new IllegalArgumentException(
          "Incarnations are given for the peers "
              + incarnations.keySet()
              + ", but some of these peers are not among the members "
              + all
              + ".");
    }
  }

  /**
   * Returns a configuration that is not joint, with the given peers as voters and no learners.
   *
   * @throws IllegalArgumentException if {@code peers} is empty or contains more than {@link
   *     #MAX_PEERS} peers
   */
  public static Configuration of(Collection<PeerId> peers) {
    Objects.requireNonNull(peers, "peers must not be null");
    if (peers.isEmpty()) {
      throw new IllegalArgumentException("A group needs at least one peer, but peers is empty.");
    }
    return new Configuration(
        PeerId.sorted(peers), PeerId.setOf(), PeerId.setOf(), Collections.emptySortedMap());
  }

  /**
   * Returns the joint configuration whose old voters are {@code outgoing} and whose new voters are
   * the voters of this configuration (§6). If {@code outgoing} is empty, the result is not joint.
   */
  public Configuration withOutgoing(SortedSet<PeerId> outgoing) {
    return new Configuration(voters, outgoing, learners, incarnations);
  }

  /**
   * Returns a copy of this configuration in which the learners are replaced by {@code learners}.
   */
  public Configuration withLearners(SortedSet<PeerId> learners) {
    return new Configuration(voters, outgoing, learners, incarnations);
  }

  /** The voters and learners as text, without their incarnations. */
  public String description() {
    return "voters "
        + voters
        + (isJoint() ? ", outgoing voters " + outgoing : "")
        + (learners.isEmpty() ? "" : ", learners " + learners);
  }

  // Members.

  /** All peers that receive the log. */
  public SortedSet<PeerId> peers() {
    return union(allVoters(), learners);
  }

  /** All peers that vote, including the outgoing voters of a joint configuration. */
  public SortedSet<PeerId> allVoters() {
    return union(voters, outgoing);
  }

  /** Whether {@code peer} receives the log, as a voter or a learner. */
  public boolean contains(PeerId peer) {
    return isVoter(peer) || learners.contains(peer);
  }

  /**
   * Returns true if {@code peer} votes. This includes an outgoing voter, which votes only until the
   * group leaves the joint configuration.
   */
  public boolean isVoter(PeerId peer) {
    return voters.contains(peer) || outgoing.contains(peer);
  }

  /**
   * Whether {@code peer} is a member that does not vote. An outgoing voter is not a learner yet.
   */
  public boolean isLearner(PeerId peer) {
    return learners.contains(peer) && !outgoing.contains(peer);
  }

  /**
   * Returns true if the set of voters is changing, so that a decision needs a majority of both the
   * old and the new voters.
   */
  public boolean isJoint() {
    return !outgoing.isEmpty();
  }

  /** All peers that receive the log, except {@code self}. */
  @InternalApi
  public SortedSet<PeerId> peersExcept(PeerId self) {
    var others = new TreeSet<>(peers());
    others.remove(self);
    return PeerId.sorted(others);
  }

  // Incarnations.

  /** The recorded incarnation of {@code peer}; empty if none is known yet. */
  public Optional<Incarnation> incarnationOf(PeerId peer) {
    return Optional.ofNullable(incarnations.get(peer));
  }

  /**
   * Returns true if {@code incarnation} is the recorded incarnation of {@code peer}, or if no
   * incarnation has been recorded for that peer yet.
   */
  @InternalApi
  public boolean allows(PeerId peer, Incarnation incarnation) {
    return incarnationOf(peer).map(incarnation::equals).orElse(true);
  }

  /**
   * Returns a copy of this configuration that also records the incarnations in {@code additional}.
   * Incarnations that are already recorded are kept, and entries for peers outside the
   * configuration are ignored.
   */
  @InternalApi
  public Configuration withIncarnations(Map<PeerId, Incarnation> additional) {
    var all = new TreeMap<>(additional);
    all.keySet().retainAll(peers());
    all.putAll(incarnations);
    return new Configuration(voters, outgoing, learners, all);
  }

  private SortedMap<PeerId, Incarnation> incarnationsOf(Set<PeerId> peers) {
    var selected = new TreeMap<>(incarnations);
    selected.keySet().retainAll(peers);
    return selected;
  }

  // Quorums.

  /**
   * Whether {@code agreeing} contains a quorum: a majority of the voters. A joint configuration
   * needs a majority of the old and of the new voters (§6). Peers that do not vote are ignored.
   */
  public boolean isQuorum(Set<PeerId> agreeing) {
    return Majority.agrees(voters, agreeing) && (!isJoint() || Majority.agrees(outgoing, agreeing));
  }

  /**
   * The highest index that a {@linkplain #isQuorum quorum} has stored.
   *
   * @param matchIndexOf returns the match index of a voter
   */
  @InternalApi
  public LogIndex quorumMatch(Function<PeerId, LogIndex> matchIndexOf) {
    var match = Majority.match(voters, matchIndexOf);
    return isJoint() ? match.min(Majority.match(outgoing, matchIndexOf)) : match;
  }

  // Changes.

  /**
   * Returns the configuration that a leader appends to the log to start {@code change}. If the
   * voters change, the result is a joint configuration. If only learners change, the result is
   * already the final configuration, because the quorums stay the same.
   *
   * @throws ChangeRefused if the change is not possible. This method does not check {@link
   *     MembershipChange#baseVersion}
   * @throws IllegalStateException if this configuration is {@link #NONE}
   */
  @InternalApi
  public Configuration changedBy(MembershipChange change) {
    if (equals(NONE)) {
      throw new IllegalStateException(
          "The membership cannot be changed, because the group has no members yet.");
    }
    if (isJoint()) {
      throw new ChangeRefused(
          ChangeRefused.Reason.IN_PROGRESS,
          "Another membership change is in progress, from the voters "
              + outgoing
              + " to "
              + voters
              + ". Try again when it has ended.");
    }
    change.requireWellFormed();
    refuseIfAny(
        ChangeRefused.Reason.ALREADY_MEMBER,
        "already a voter",
        change.addedVoters(),
        voters::contains);
    refuseIfAny(
        ChangeRefused.Reason.ALREADY_MEMBER,
        "already a learner",
        change.addedLearners(),
        learners::contains);
    refuseIfAny(
        ChangeRefused.Reason.NO_SUCH_PEER,
        "not a member of the group",
        change.removed(),
        Predicate.not(this::contains));
    var newVoters = union(voters, change.addedVoters());
    newVoters.removeAll(union(change.removed(), change.addedLearners()));
    var newLearners = union(learners, change.addedLearners());
    newLearners.removeAll(union(change.removed(), change.addedVoters()));
    if (newVoters.isEmpty()) {
      throw new ChangeRefused(
          ChangeRefused.Reason.NO_VOTER_LEFT,
          "The change would leave none of the voters " + voters + ". Keep or add at least one.");
    }
    var all = union(union(voters, newVoters), newLearners);
    if (all.size() > MAX_PEERS) {
      throw new ChangeRefused(
          ChangeRefused.Reason.TOO_MANY_PEERS,
          "During the change "
              + all.size()
              + " peers would receive the log, but the limit is "
              + MAX_PEERS
              + ". Add fewer peers, or first remove other peers in a separate change.");
    }
    var outgoing = newVoters.equals(voters) ? PeerId.setOf() : voters;
    return new Configuration(newVoters, outgoing, newLearners, incarnationsOf(all));
  }

  /**
   * Returns the configuration that follows this joint configuration and completes the membership
   * change (§6).
   *
   * @throws IllegalStateException if this configuration is not joint
   */
  @InternalApi
  public Configuration leaveJoint() {
    if (!isJoint()) {
      throw new IllegalStateException(
          "Only a joint configuration can be left, but the configuration with "
              + description()
              + " is not joint.");
    }
    return new Configuration(
        voters, PeerId.setOf(), learners, incarnationsOf(union(voters, learners)));
  }

  /**
   * Returns true if this configuration may directly follow {@code previous} in a log. The rule
   * ensures that every quorum of this configuration overlaps with every quorum of {@code previous}
   * (§6), and that recorded incarnations do not change.
   */
  @InternalApi
  public boolean mayFollow(Configuration previous) {
    if (previous.equals(NONE)) {
      return !equals(NONE);
    }
    if (previous.isJoint()) {
      return equals(previous.leaveJoint());
    }
    return (isJoint() ? outgoing : voters).equals(previous.voters)
        && incarnations.entrySet().containsAll(previous.incarnationsOf(peers()).entrySet());
  }

  private static void refuseIfAny(
      ChangeRefused.Reason reason, String status, Set<PeerId> peers, Predicate<PeerId> hasStatus) {
    peers.stream()
        .filter(hasStatus)
        .findFirst()
        .ifPresent(peer -> {
          throw new ChangeRefused(reason, "Peer " + peer + " is " + status + ".");
        });
  }

  private static SortedSet<PeerId> union(Set<PeerId> first, Set<PeerId> second) {
    var all = new TreeSet<>(first);
    all.addAll(second);
    return all;
  }

  /**
   * Computes majorities, that is, subsets that contain more than half of a set of peers. Any two
   * majorities of the same set have a peer in common (§5.2).
   */
  static final class Majority {
    private Majority() {}

    static int size(Set<PeerId> peers) {
      return peers.size() / 2 + 1;
    }

    static boolean agrees(Set<PeerId> peers, Set<PeerId> agreeing) {
      var count = 0;
      for (var peer : peers) {
        count += agreeing.contains(peer) ? 1 : 0;
      }
      return count >= size(peers);
    }

    /** The highest index that a majority of {@code peers} has reached. */
    static LogIndex match(Set<PeerId> peers, Function<PeerId, LogIndex> matchIndexOf) {
      var indexes = new long[peers.size()];
      var next = 0;
      for (var peer : peers) {
        indexes[next++] = matchIndexOf.apply(peer).value();
      }
      Arrays.sort(indexes);
      return LogIndex.of(indexes[indexes.length - size(peers)]);
    }
  }
}
