package io.pekkoraft.internal.cluster.downing.rules;

import io.pekkoraft.internal.cluster.downing.rules.LeaseMessage.Link;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Chooses the member to evict when running members of the Pekko Cluster cannot reach each other. An
 * evicted member is ordered to leave the cluster. {@link DowningNode} uses this class for partial
 * network partitions.
 *
 * <p>For example, the link between A and B is cut, but both can reach C. The library relays its
 * Raft messages through C, so A and B both keep their member leases (their right to stay in the
 * cluster, which a quorum of nodes grants). The messages of Pekko Cluster and of the application
 * are not relayed, so either A or B must leave.
 *
 * @param table the placement table, which lists the data directories that hold the replicas of each
 *     Raft group, and identifies each directory by a number
 * @param members the members that have neither failed nor been evicted, oldest first
 * @param links the cut links between those of these members that are up or joining
 * @param present the Pekko Cluster uid of each reachable node that has opened its data directory,
 *     by the number of that directory
 */
record CutLinks(
    PlacementTable table, List<MemberState> members, List<Link> links, Map<Integer, Long> present) {
  /**
   * Returns the member to evict, chosen among the members that have a cut link and are not needed
   * for the quorum that grants the leases ({@link LeaseQuorum}). The method prefers, in this order:
   *
   * <ol>
   *   <li>the member without which the most Raft groups keep a quorum, not counting the groups that
   *       {@code ClusterRaft} runs for the application's state machines,
   *   <li>the member with the most cut links,
   *   <li>a member that is still joining,
   *   <li>a member without a data directory,
   *   <li>the youngest member.
   * </ol>
   *
   * <p>The result is empty if there is no such member. It is also empty if the lease quorum needs
   * both ends of some link, because evicting either end would make all members lose their leases
   * and shut down.
   */
  Optional<MemberState> victim() {
    if (links.stream()
        .anyMatch(link -> isIndispensable(link.one()) && isIndispensable(link.other()))) {
      return Optional.empty();
    }
    return members.stream()
        .filter(member -> cutsOf(member) > 0 && !isIndispensable(member.uid()))
        .max(
            Comparator.comparingLong(this::quorumsWithout)
                .thenComparingLong(this::cutsOf)
                // Prefer a joining member. An evicted member that restarts while the link is still
                // cut is joining, and should be evicted again instead of the member at the other
                // end.
                .thenComparing(member -> member.status() == MemberState.Status.JOINING)
                .thenComparing(member -> !present.containsValue(member.uid()))
                .thenComparingInt(members::indexOf));
  }

  private long cutsOf(MemberState member) {
    return links.stream().filter(link -> link.touches(member.uid())).count();
  }

  private boolean isIndispensable(long member) {
    return !LeaseQuorum.of(table).agrees(dataDirsWithout(member)::contains);
  }

  private long quorumsWithout(MemberState member) {
    var remaining = dataDirsWithout(member.uid());
    return table.groups().keySet().stream()
        .filter(group -> !table.isMachineGroup(group) && table.hasQuorumOn(group, remaining))
        .count();
  }

  /**
   * Returns the numbers of the data directories that would still be running without {@code member}.
   * The directories of evicted nodes are also excluded, because those nodes are about to stop.
   */
  private Set<Integer> dataDirsWithout(long member) {
    var remaining = new HashMap<>(present);
    remaining.values().remove(member);
    table.evictions().forEach(eviction -> remaining.values().remove(eviction.node().uid()));
    return remaining.keySet();
  }
}
