package io.pekkoraft.internal.ops.adminapi;

import java.util.Optional;
import java.util.Set;

/** The requests and replies that concern nodes, and the error of any request. */
public interface ClusterApi {
  record NodeRequest(String node) {}

  record ReplicasRequest(int replicas) {}

  /**
   * @param inUse whether to delete the machine group even if nodes have initialized it
   */
  record DeleteGroupRequest(String group, boolean inUse) {}

  record GroupDeleted(String group, boolean hasExisted) {}

  /**
   * @param lost the names of the nodes whose data is gone permanently
   */
  record PlanRequest(Set<String> lost) {}

  /**
   * @param plan the id of the plan that the operator has confirmed
   */
  record RecoverRequest(Set<String> lost, String plan) {}

  /**
   * @param reason why the node must not stop
   */
  record StopVerdict(String node, boolean mayStop, Optional<String> reason) {}

  /** An error, as in RFC 9457. */
  record ProblemDetails(Optional<String> type, Optional<String> title, int status, String detail) {}
}
