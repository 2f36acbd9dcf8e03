package io.pekkoraft.internal.ops.status;

import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Lists the Raft groups whose replicas the library assigns to nodes: the event groups (which store
 * the entities), the machine groups (which run an application's state machine) and the placement
 * group (which records the assignment). {@link ClusterMonitor} uses it to decide which groups to
 * query.
 *
 * @param eventGroups the number of event groups, which is 0 without the event store. Empty if this
 *     node does not take part in the placement of groups
 * @param machines the state of each machine group, by group name
 */
record PlacedGroups(
    Optional<Integer> eventGroups, SortedMap<String, PlacementTable.MachineState> machines) {

  /**
   * Returns the names of the event groups, the placement group, and the machine groups, except for
   * machine groups that are still being created and serve no requests yet.
   */
  List<String> names() {
    var serving =
        machines.keySet().stream()
            .filter(name -> machines.get(name) == PlacementTable.MachineState.SERVING);
    return Stream.concat(builtInGroups(), serving).toList();
  }

  private Stream<String> builtInGroups() {
    return eventGroups.stream()
        .flatMap(count ->
            Stream.concat(
                IntStream.range(0, count).mapToObj(PlacementTable::groupName),
                Stream.of(PlacementTable.GROUP)));
  }

  /**
   * Returns the {@link #names}, followed by the names of the other local groups that are not in
   * {@code machines}. These other groups are normally those whose peers the application has spawned
   * itself.
   *
   * @param local the names of all groups that have a peer on this node
   */
  List<String> and(Collection<String> local) {
    var others = local.stream().filter(name -> !machines.containsKey(name));
    return Stream.concat(names().stream(), others).distinct().toList();
  }
}
