package io.pekkoraft.internal.ops.status;

import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The groups whose members the placement chooses, at one moment.
 *
 * @param eventGroups the number of event groups, which is 0 without the journal; empty if this node
 *     runs no placement
 */
record PlacedGroups(
    Optional<Integer> eventGroups, SortedMap<String, PlacementTable.MachineState> machines) {

  /** The event groups, the placement group, and the machine groups that serve. */
  List<String> names() {
    var serving =
        machines.keySet().stream()
            .filter(name -> machines.get(name) == PlacementTable.MachineState.SERVING);
    return Stream.concat(builtInGroups(), serving).toList();
  }

  private Stream<String> builtInGroups() {
    return eventGroups.stream()
        .flatMap(
            count ->
                Stream.concat(
                    IntStream.range(0, count).mapToObj(PlacementTable::groupName),
                    Stream.of(PlacementTable.GROUP)));
  }

  /**
   * The {@link #names}, and then the groups of the application.
   *
   * @param local the groups with a peer on this node
   */
  List<String> and(Collection<String> local) {
    var others = local.stream().filter(name -> !machines.containsKey(name));
    return Stream.concat(names().stream(), others).distinct().toList();
  }
}
