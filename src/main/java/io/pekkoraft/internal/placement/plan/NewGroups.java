package io.pekkoraft.internal.placement.plan;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Places the new groups of a regrouping as if the old ones were gone, so that no replica has to
 * move afterwards. Only a lack of room leads to a less even placement, which moves correct at the
 * end. It never puts more replicas of a group into one zone, whose loss could then take a majority.
 *
 * @param room how many of the new replicas each data directory can take; others take none
 */
record NewGroups(PlacementTable table, Map<Integer, Integer> room) {

  /** The table with the founders of the new groups; empty if the room does not suffice. */
  Optional<PlacementTable> placed() {
    var layout = table.grouping().change().orElseThrow().to();
    var names = layout.numbers().stream().map(PlacementTable::groupName).toList();
    var alone = table.withGrouping(table.grouping().sealing().switched(0).finished());
    var withAnyRoom = new MovePlanner(alone, room.keySet(), Integer.MAX_VALUE);
    var zoneLimit = mostInOneZone(withAnyRoom.foundersOf(names.get(0), table.replicas()));
    return evenly(alone, names, zoneLimit)
        .or(() -> byRoom(alone, names, zoneLimit))
        .map(this::afterAllMoves)
        .map(
            planned -> {
              var next = table;
              for (var name : names) {
                next = next.withGroup(name, planned.groups().get(name));
              }
              return next;
            });
  }

  /** A directory without a zone shares none. */
  private int mostInOneZone(Collection<Integer> dataDirs) {
    var zones = dataDirs.stream().map(it -> table.dataDirs().get(it).zone()).toList();
    return zones.stream()
        .mapToInt(it -> it.isEmpty() ? 1 : Collections.frequency(zones, it))
        .max()
        .orElse(0);
  }

  private MovePlanner planner(PlacementTable planned) {
    return new MovePlanner(planned, room.keySet(), Integer.MAX_VALUE).withRoom(room);
  }

  private Optional<PlacementTable> evenly(PlacementTable alone, List<String> names, int zoneLimit) {
    var planner = planner(alone);
    var next = alone;
    for (var name : names) {
      var founders = planner.foundersOf(name, table.replicas());
      if (founders.size() < table.replicas() || mostInOneZone(founders) > zoneLimit) {
        return Optional.empty();
      }
      next = next.withGroup(name, founders);
    }
    return Optional.of(next);
  }

  /**
   * Without zones, taking the directories with the most room left succeeds whenever any choice
   * does.
   */
  private Optional<PlacementTable> byRoom(PlacementTable alone, List<String> names, int zoneLimit) {
    var left = new TreeMap<>(room);
    var next = alone;
    for (var name : names) {
      var candidates =
          left.keySet().stream()
              .filter(dataDir -> left.get(dataDir) > 0)
              .sorted(Comparator.comparing(dataDir -> -left.get(dataDir)))
              .toList();
      var founders = new TreeSet<Integer>();
      for (var dataDir : candidates) {
        founders.add(dataDir);
        if (founders.size() > table.replicas() || mostInOneZone(founders) > zoneLimit) {
          founders.remove(dataDir);
        }
      }
      if (founders.size() < table.replicas()) {
        return Optional.empty();
      }
      founders.forEach(dataDir -> left.merge(dataDir, -1, Integer::sum));
      next = next.withGroup(name, founders);
    }
    return Optional.of(next);
  }

  /** A move costs nothing while its group is not founded. */
  private PlacementTable afterAllMoves(PlacementTable planned) {
    var moves =
        planner(planned).next().stream()
            .filter(move -> !move.group().equals(PlacementTable.GROUP))
            .toList();
    var next = planned;
    for (var move : moves) {
      next = next.withMoves(List.of(move)).withCompleted(move);
    }
    return moves.isEmpty() ? planned : afterAllMoves(next);
  }
}
