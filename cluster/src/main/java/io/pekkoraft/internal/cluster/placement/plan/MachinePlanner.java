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
 * Bootstraps machine groups and plans the moves of their replicas. A move adds, removes or
 * relocates one replica. A machine group is a Raft group that runs a state machine of the
 * application (its "machine") on cluster nodes that the library chooses. The moves of machine
 * groups are planned separately from the moves of the event store's groups, so that neither kind of
 * move waits for the other.
 *
 * <p>A machine group is normally bootstrapped as soon as the application has initialized the
 * machine on as many nodes ({@linkplain MachineHosts hosts}) as the group needs replicas. The group
 * starts in the same way as a group that was recovered after a loss of quorum (see {@link
 * QuorumRecovery}). A single founding member starts under a new group id from the placement table
 * (the record of where each group has its replicas), and ordinary moves then add the other
 * replicas. A leftover replica of an earlier group with the same name can be recognized by its
 * different group id.
 *
 * <p>The founding member starts at a high log index and term, which {@code NewStart} chooses.
 * Applications use indexes and terms as fencing tokens, so these values must be higher than those
 * of any earlier group with the same name.
 *
 * <p>The group serves requests only after it has acquired all its replicas. Until then it is
 * <em>forming</em> and has no data, so it is simply bootstrapped again if one of its nodes fails.
 *
 * @param table the placement table, which identifies each node's data directory by a number
 * @param present the numbers of the data directories that a reachable node has opened
 * @param leaders for each group, the number of the data directory that holds the leader's replica.
 *     Groups without a leader are omitted
 */
public record MachinePlanner(
    PlacementTable table, Set<Integer> present, MachineHosts hosts, Map<String, Integer> leaders) {

  public static MachinePlanner of(PlacementTable table, PlacementRules.Observation observation) {
    var present = PlacementRules.dataDirNumbers(table, observation.dataDirs());
    return new MachinePlanner(table, present, observation.machines(), observation.leaders());
  }

  /**
   * Returns the placement table with the next steps for all machine groups applied. The result is
   * equal to {@link #table} if nothing has to change.
   */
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

  /**
   * Returns true if no machine group is still forming and no further move of a machine group's
   * replica can be planned. The check assumes a limit of one concurrent move per node.
   */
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
   * Bootstraps the machine group if enough nodes have initialized its machine, and otherwise
   * returns the table unchanged.
   *
   * <p>Nodes with an older version of the table are not counted. After a group has been deleted, a
   * node may keep reporting the machine as initialized until it receives the table without that
   * group. Counting such a node could re-create the deleted group.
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
   * Returns a problem that describes what a machine group is waiting for. Returns empty if the
   * group is serving and its machine is initialized on all the nodes that need it. Only nodes with
   * a {@link #present} data directory are considered.
   *
   * @param name the name of a machine group that is in the placement table, or that a node has
   *     initialized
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

  /**
   * Returns the names of the nodes with a {@link #present} data directory that have not initialized
   * the machine, although they have a replica of its group or are needed to reach the required
   * number of replicas.
   */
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

  /**
   * Creates the problem to report for a machine group that is serving or has served, but whose
   * machine the application has not initialized on the given nodes.
   */
  public static Problem notInitialized(String name, List<String> nodes) {
    var text =
        "The machine group "
            + name
            + " waits for ClusterRaft.init on "
            + String.join(", ", nodes)
            + ".";
    return Problem.of(Kind.MACHINE_WAITING, text)
        .withAdvice(
            "If the application no longer needs this group's data, run `pekko-raft ctl delete-group"
                + " "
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
        : "The replicas are being created, which takes a few seconds.";
  }
}
