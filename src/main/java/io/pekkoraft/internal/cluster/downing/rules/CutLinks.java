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
 * Chooses the member to evict when running members can't reach each other. Raft's messages take a
 * relay then, but those of Pekko Cluster and of the application do not.
 *
 * @param members the members that may stay, the oldest first
 * @param links the cut links between them
 * @param present the uid of the node of each running data directory
 */
record CutLinks(
    PlacementTable table, List<MemberState> members, List<Link> links, Map<Integer, Long> present) {
  /** Empty if the leases depend on both ends of a link: evicting either would end all members. */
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
                // A victim that is restarted during the cut is chosen again.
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

  /** Evicted nodes do not count either: they are about to stop. */
  private Set<Integer> dataDirsWithout(long member) {
    var remaining = new HashMap<>(present);
    remaining.values().remove(member);
    table.evictions().forEach(eviction -> remaining.values().remove(eviction.node().uid()));
    return remaining.keySet();
  }
}
