package io.pekkoraft.internal.cluster.placement;

import io.pekkoraft.StateMachine;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.MachineState;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * One node's access to the machine groups. A machine group is a Raft group that runs one of the
 * application's state machines (a "machine") on nodes that the library chooses. The library records
 * its choice in the placement table, which is stored by a separate Raft group, the placement group.
 * This interface backs the public {@code ClusterRaft} API, which describes the operations in
 * detail. Thread-safe.
 */
public interface MachineGroups {
  /**
   * Registers a state machine on this node, and returns the client of its group. The node runs a
   * replica of the group if the placement table assigns a replica to it. This method may block.
   */
  RaftGroup init(String name, Supplier<? extends StateMachine<?>> machine, RaftSettings settings);

  /**
   * Deletes a machine group and its data.
   *
   * @param evenIfInUse true to delete the group even if the application has registered its state
   *     machine (see {@link #init}) on some reachable node. If false, the deletion of such a group
   *     normally fails
   * @return completes with true if the group existed
   */
  CompletionStage<Boolean> delete(String name, boolean evenIfInUse);

  /**
   * Returns the state of each machine group by group name, according to this node's copy of the
   * placement table.
   */
  SortedMap<String, MachineState> states();

  /**
   * Returns the names of the groups that have finished bootstrapping ({@link
   * MachineState#SERVING}), and so may have data. In a cluster, a new group is omitted until it has
   * reached its full number of replicas.
   */
  default List<String> serving() {
    var states = states();
    return states.keySet().stream()
        .filter(name -> states.get(name) == MachineState.SERVING)
        .toList();
  }

  /**
   * Like {@link #serving}, but up to date: in a cluster, the method reads the table from the
   * placement group. If that group does not respond, the result falls back to this node's copy of
   * the table.
   */
  default CompletionStage<List<String>> servingNow() {
    return CompletableFuture.completedStage(serving());
  }

  /**
   * Returns the problems of the machine groups for the status report, for example that a group is
   * waiting for nodes to initialize its state machine.
   */
  List<Problem> problems();

  /** Returns the problems of the machine groups that make this node fail its readiness check. */
  default List<Problem> readinessProblems() {
    return List.of();
  }
}
