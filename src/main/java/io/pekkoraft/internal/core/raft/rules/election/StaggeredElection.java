package io.pekkoraft.internal.core.raft.rules.election;

import io.pekkoraft.PeerId;
import java.util.SortedSet;

/**
 * The order in which the voters of a group become candidates when all of them learn at once that
 * they have no leader. This avoids split votes. The order depends on the group's name, so that no
 * single node becomes the leader of all groups.
 */
public final class StaggeredElection {
  private StaggeredElection() {}

  /**
   * Returns how many of {@code eligibleVoters} become candidates before {@code self}: all of them
   * if {@code self} is not eligible.
   *
   * @param eligibleVoters the voters, except the former leader if it is down
   */
  public static int place(String group, SortedSet<PeerId> eligibleVoters, PeerId self) {
    if (!eligibleVoters.contains(self)) {
      return eligibleVoters.size();
    }
    var first = Math.floorMod(group.hashCode(), eligibleVoters.size());
    return Math.floorMod(eligibleVoters.headSet(self).size() - first, eligibleVoters.size());
  }
}
