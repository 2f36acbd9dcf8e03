package io.pekkoraft.admin;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.InternalApi;

/**
 * A change to the voters and learners of a Raft group, which takes effect atomically. {@link
 * VersionedConfiguration#change} creates an empty change, and each method returns a copy that also
 * adds or removes the given peer, as in {@code
 * members.change().add("p4").addLearner("p5").remove("p1")}.
 *
 * @param addedVoters new voters, or learners that become voters
 * @param removed voters or learners that leave the group
 * @param addedLearners new learners, or voters that become learners
 * @param baseVersion the version of the configuration that the change is based on. The leader
 *     rejects the change if its own configuration has a different version
 */
@ApiMayChange
public record MembershipChange(
    SortedSet<PeerId> addedVoters,
    SortedSet<PeerId> removed,
    SortedSet<PeerId> addedLearners,
    LogIndex baseVersion) {
  @InternalApi
  public MembershipChange {
    addedVoters = PeerId.sorted(addedVoters);
    removed = PeerId.sorted(removed);
    addedLearners = PeerId.sorted(addedLearners);
  }

  /** Adds a new peer as a voter, or promotes a learner to a voter. */
  public MembershipChange add(PeerId peer) {
    return new MembershipChange(with(addedVoters, peer), removed, addedLearners, baseVersion);
  }

  /** Adds a new peer as a voter, or promotes a learner to a voter. */
  public MembershipChange add(String peer) {
    return add(PeerId.of(peer));
  }

  /** Adds a new peer as a learner, or demotes a voter to a learner. A learner does not vote. */
  public MembershipChange addLearner(PeerId peer) {
    return new MembershipChange(addedVoters, removed, with(addedLearners, peer), baseVersion);
  }

  /** Adds a new peer as a learner, or demotes a voter to a learner. A learner does not vote. */
  public MembershipChange addLearner(String peer) {
    return addLearner(PeerId.of(peer));
  }

  /** Removes a voter or a learner from the group. */
  public MembershipChange remove(PeerId peer) {
    return new MembershipChange(addedVoters, with(removed, peer), addedLearners, baseVersion);
  }

  /** Removes a voter or a learner from the group. */
  public MembershipChange remove(String peer) {
    return remove(PeerId.of(peer));
  }

  private static SortedSet<PeerId> with(SortedSet<PeerId> peers, PeerId peer) {
    Objects.requireNonNull(peer, "peer must not be null");
    var all = new TreeSet<>(peers);
    all.add(peer);
    return all;
  }

  /** Throws {@link ChangeRefused} if the change names no peer, or names a peer more than once. */
  void requireWellFormed() {
    var named = new TreeSet<PeerId>();
    Stream.of(addedVoters, removed, addedLearners)
        .flatMap(SortedSet::stream)
        .forEach(peer -> {
          if (!named.add(peer)) {
            throw new ChangeRefused(
                ChangeRefused.Reason.MALFORMED,
                "Peer " + peer + " is named more than once in " + this + ".");
          }
        });
    if (named.isEmpty()) {
      throw new ChangeRefused(
          ChangeRefused.Reason.MALFORMED, "The change names no peer. Add or remove at least one.");
    }
  }
}
