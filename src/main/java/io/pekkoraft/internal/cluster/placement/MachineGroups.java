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
 * The machine groups as one node sees them. They run state machines of the application, and the
 * placement chooses their nodes. {@code ClusterRaft} describes the operations. Thread-safe.
 */
public interface MachineGroups {
  /** Runs a machine on this node, if the placement assigns it a replica. May block. */
  RaftGroup init(String name, Supplier<? extends StateMachine<?>> machine, RaftSettings settings);

  /**
   * @param evenIfInUse whether to delete a group that nodes have initialized
   * @return whether the group has existed
   */
  CompletionStage<Boolean> delete(String name, boolean evenIfInUse);

  /** The state of each group by its name, as of this node's placement table. */
  SortedMap<String, MachineState> states();

  /** The groups that have data. */
  default List<String> serving() {
    var states = states();
    return states.keySet().stream()
        .filter(name -> states.get(name) == MachineState.SERVING)
        .toList();
  }

  /** Like {@link #serving}, but not outdated, unless the placement group does not answer. */
  default CompletionStage<List<String>> servingNow() {
    return CompletableFuture.completedStage(serving());
  }

  /** What groups wait for, for the status. */
  List<Problem> problems();

  /** Why this node is not ready. */
  default List<Problem> readinessProblems() {
    return List.of();
  }
}
