package io.pekkoraft.internal.ops.status;

import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;

/**
 * The groups whose members the placement chooses, at one moment.
 *
 * @param layout empty unless this node runs the event store
 */
record PlacedGroups(
    Optional<GroupLayout> layout, SortedMap<String, PlacementTable.MachineState> machines) {

  /** The event groups, the placement group, and the machine groups that serve. */
  List<String> names() {
    var serving =
        machines.keySet().stream()
            .filter(name -> machines.get(name) == PlacementTable.MachineState.SERVING);
    return Stream.concat(ofEventStore(), serving).toList();
  }

  private Stream<String> ofEventStore() {
    return layout.stream()
        .flatMap(
            it ->
                Stream.concat(
                    it.numbers().stream().map(PlacementTable::groupName),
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
