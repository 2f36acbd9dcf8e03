package io.pekkoraft.internal.election;

import io.pekkoraft.PeerId;
import java.util.SortedSet;

/**
 * The order in which the voters of a group become candidates when all of them learn at once that
 * they have no leader. This avoids split votes. The order depends on the group, so that one node
 * does not become the leader of all groups.
 */
public final class StaggeredElection {
  private StaggeredElection() {}

  /**
   * Returns how many of {@code successors} become candidates before {@code self}.
   *
   * @param successors the voters, except the former leader if it is down
   */
  public static int place(String group, SortedSet<PeerId> successors, PeerId self) {
    if (!successors.contains(self)) {
      return successors.size();
    }
    var first = Math.floorMod(group.hashCode(), successors.size());
    return Math.floorMod(successors.headSet(self).size() - first, successors.size());
  }
}
