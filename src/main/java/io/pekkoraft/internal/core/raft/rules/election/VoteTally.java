package io.pekkoraft.internal.core.raft.rules.election;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Counts the votes that a candidate receives in one election, or the pre-votes that a pre-candidate
 * receives, and determines whether they form a quorum of the group's configuration (§5.2).
 */
public final class VoteTally {
  private final Configuration configuration;
  private final SortedSet<PeerId> granted = new TreeSet<>();

  public VoteTally(Configuration configuration) {
    this.configuration = configuration;
  }

  /** The peers that have granted their vote. */
  public SortedSet<PeerId> granted() {
    return PeerId.sorted(granted);
  }

  /**
   * Records that {@code voter} has granted its vote, and returns whether the candidate now has a
   * quorum.
   */
  public boolean add(PeerId voter) {
    granted.add(voter);
    return configuration.isQuorum(granted);
  }
}
