package io.pekkoraft.internal.core.raft.rules.election;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import java.util.SortedSet;
import java.util.TreeSet;

/** Counts the votes or pre-votes of one election. */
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
