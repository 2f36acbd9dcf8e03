package io.pekkoraft.internal.cluster.placement.plan;

import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.Problem.Kind;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.MachineState;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import io.pekkoraft.internal.cluster.placement.plan.RecoveryHistory.RecoveryGeneration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Founds the machine groups, which run state machines of the application, and plans their moves.
 * These are planned apart from the event store's, so that neither waits for the other.
 *
 * <p>A machine group is founded once it has as many {@linkplain MachineHosts hosts} as it needs
 * replicas. It begins as a recovered group does: one founder starts at a {@code NewStart} under an
 * id from the table, and ordinary moves add the other replicas. So its fencing tokens exceed those
 * of any former group of its name, and a leftover replica of such a group is known by its id. The
 * group serves only when it has all its replicas. Until then it has no data, and is simply founded
 * again if one of its nodes fails.
 *
 * @param present the numbers of the data directories that are present
 * @param leaders the number of the directory that leads each group, if the group has a leader
 */
public record MachinePlanner(
    PlacementTable table, Set<Integer> present, MachineHosts hosts, Map<String, Integer> leaders) {

  public static MachinePlanner of(PlacementTable table, PlacementRules.Observation observation) {
    var present = PlacementRules.dataDirNumbers(table, observation.dataDirs());
    return new MachinePlanner(table, present, observation.machines(), observation.leaders());
  }

  /** The next table; equal to {@link #table} if nothing has to change. */
  PlacementTable next(int movesPerNode) {
    var names = hosts.machines();
    names.addAll(table.machines().keySet());
    var next = table;
    for (var name : names) {
      next = on(next).advance(name);
    }
    return next.paused() ? next : next.withMoves(on(next).moves(movesPerNode));
  }

  private MachinePlanner on(PlacementTable other) {
    return new MachinePlanner(other, present, hosts, leaders);
  }

  /** Whether no replica of a machine group has to move. */
  public boolean isBalanced() {
    return !table.machines().containsValue(MachineState.FORMING) && moves(1).isEmpty();
  }

  private List<Move> moves(int movesPerNode) {
    return MovePlanner.ofMachineGroups(table, present, movesPerNode, hosts)
        .withLeaders(leaders)
        .next();
  }

  private PlacementTable advance(String name) {
    var members = table.groups().get(name);
    if (members == null) {
      return foundIfPossible(name);
    } else if (!table.isForming(name)) {
      return table;
    } else if (!hosts.of(name).containsAll(members)) {
      return table.withMachineReset(name);
    }
    var isLed = leaders.containsKey(name) && members.contains(leaders.get(name));
    return isLed && members.size() >= table.replicas()
        ? table
            .withMachine(name, MachineState.SERVING)
            .withRecoveries(table.recoveries().founded(name))
        : table;
  }

  /**
   * A node gives up its machine when it learns that the group is deleted. So a node with an older
   * table does not count: it would bring a deleted group back.
   */
  private PlacementTable foundIfPossible(String name) {
    var informed = hosts.knowing(table);
    var candidates =
        PlacementRules.storing(table, present).stream().filter(informed.of(name)::contains);
    if (candidates.count() < Math.max(1, table.replicas())) {
      return table;
    }
    var founders = MovePlanner.ofMachineGroups(table, present, 1, informed).foundersOf(name, 1);
    var generation =
        new RecoveryGeneration(table.newGroupId(name, founders.first()), founders.first());
    return table
        .withMachine(name, MachineState.FORMING)
        .withGroup(name, founders)
        .withRecoveries(table.recoveries().with(name, generation));
  }

  /**
   * What a machine group waits for; empty if it serves, and no node lacks its machine.
   *
   * @param name of a group that the table has, or that a node has initialized
   */
  public Optional<Problem> problemOf(String name) {
    var lacking = nodesLacking(name);
    var problem =
        table.isServingMachine(name)
            ? Optional.of(lacking)
                .filter(nodes -> !nodes.isEmpty())
                .map(nodes -> notInitialized(name, nodes))
            : Optional.of(notFormed(name, lacking));
    return problem.map(it -> it.withGroups(List.of(name)).withNodes(lacking));
  }

  /** The present nodes without the machine that have a replica, or are needed for one. */
  private List<String> nodesLacking(String name) {
    var needed = new TreeSet<>(table.groups().getOrDefault(name, Collections.emptySortedSet()));
    var storing = PlacementRules.storing(table, present);
    if (storing.stream().filter(hosts.of(name)::contains).count() < table.replicas()) {
      needed.addAll(storing);
    }
    needed.retainAll(present);
    needed.removeAll(hosts.of(name));
    return needed.stream().map(dataDir -> table.dataDirs().get(dataDir).node()).sorted().toList();
  }

  /** The problem of a group that serves, or has served, and whose machine some nodes lack. */
  public static Problem notInitialized(String name, List<String> nodes) {
    var text =
        "The machine group "
            + name
            + " waits for ClusterRaft.init on "
            + String.join(", ", nodes)
            + ".";
    return Problem.of(Kind.MACHINE_WAITING, text)
        .withAdvice(
            "If the application no longer needs its data, run `pekko-raft ctl delete-group "
                + name
                + "`.");
  }

  private Problem notFormed(String name, List<String> lacking) {
    var text =
        "The machine group " + name + " serves once it has its " + table.replicas() + " replicas.";
    return Problem.of(Kind.MACHINE_WAITING, text).withAdvice(whatFormingNeeds(lacking));
  }

  private String whatFormingNeeds(List<String> lacking) {
    if (!lacking.isEmpty()) {
      return "It waits for ClusterRaft.init on " + String.join(", ", lacking) + ".";
    } else if (PlacementRules.storing(table, present).size() < table.replicas()) {
      return "Too few storing nodes are up. Start more of them.";
    }
    return table.paused()
        ? "The placement is paused. Run `pekko-raft ctl placement resume`."
        : "They are being created, which takes a few seconds.";
  }
}
