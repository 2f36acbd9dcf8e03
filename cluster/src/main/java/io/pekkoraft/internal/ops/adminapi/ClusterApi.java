package io.pekkoraft.internal.ops.adminapi;

import java.util.Optional;
import java.util.Set;

/**
 * The request and response bodies of the admin routes for nodes and for the placement of replicas,
 * and the error body that the routes normally use.
 */
public interface ClusterApi {
  record NodeRequest(String node) {}

  record ReplicasRequest(int replicas) {}

  /**
   * A request to delete a machine group, which is a Raft group that runs an application's state
   * machine on nodes that the library chooses.
   *
   * @param inUse whether to delete the group even if it is in use, that is, if a reachable node has
   *     initialized its state machine with {@code ClusterRaft.init}
   */
  record DeleteGroupRequest(String group, boolean inUse) {}

  record GroupDeleted(String group, boolean hasExisted) {}

  /**
   * A request for a plan to recover the Raft groups that have permanently lost their quorum.
   *
   * @param lost the names of the nodes whose data is permanently lost
   */
  record PlanRequest(Set<String> lost) {}

  /**
   * A request to execute a recovery plan that a {@link PlanRequest} has returned.
   *
   * @param plan the id of the plan that the operator has confirmed
   */
  record RecoverRequest(Set<String> lost, String plan) {}

  /**
   * The response to the question whether a node can safely be stopped now.
   *
   * @param reason the reason why the node must not be stopped, or empty if it may be stopped
   */
  record StopVerdict(String node, boolean mayStop, Optional<String> reason) {}

  /** The body of an error response, in the Problem Details format of RFC 9457. */
  record ProblemDetails(Optional<String> type, Optional<String> title, int status, String detail) {
    /** The detail of the response to a path that no route serves. */
    public static final String NO_RESOURCE = "There is no resource at this path.";
  }
}
