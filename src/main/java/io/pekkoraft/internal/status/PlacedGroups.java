package io.pekkoraft.internal.status;

import io.pekkoraft.internal.placement.plan.Grouping;
import io.pekkoraft.internal.placement.plan.PlacementTable;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;

/**
 * The groups whose members the placement chooses, at one moment.
 *
 * @param grouping empty unless this node runs the event store
 */
record PlacedGroups(
    Optional<Grouping> grouping, SortedMap<String, PlacementTable.MachineState> machines) {

  /** The event groups that exist, the placement group, and the machine groups that serve. */
  List<String> names() {
    var serving =
        machines.keySet().stream()
            .filter(name -> machines.get(name) == PlacementTable.MachineState.SERVING);
    return Stream.concat(ofEventStore(), serving).toList();
  }

  private Stream<String> ofEventStore() {
    return grouping.stream()
        .flatMap(
            it ->
                Stream.concat(
                    it.numbers().stream().map(PlacementTable::groupName),
                    Stream.of(PlacementTable.GROUP)));
  }

  /**
   * The {@link #names}, and then the groups of the application.
   *
   * @param local the groups with a peer on this node, which may outlive its event group for a
   *     moment
   */
  List<String> and(Collection<String> local) {
    var others =
        local.stream()
            .filter(name -> !machines.containsKey(name))
            .filter(name -> grouping.isEmpty() || PlacementTable.numberOf(name).isEmpty());
    return Stream.concat(names().stream(), others).distinct().toList();
  }

  boolean isInactive(String group) {
    return grouping.filter(it -> PlacementTable.isInactive(group, it)).isPresent();
  }

  boolean isDeleted(String group) {
    return grouping
        .flatMap(
            it ->
                PlacementTable.numberOf(group)
                    .filter(number -> number < it.nextNumber() && it.layoutOf(number).isEmpty()))
        .isPresent();
  }

  /** Whether the same groups exist, and the same of them serve. */
  boolean hasSameGroupsAs(PlacedGroups other) {
    return names().equals(other.names())
        && grouping.map(Grouping::layout).equals(other.grouping.map(Grouping::layout));
  }
}
