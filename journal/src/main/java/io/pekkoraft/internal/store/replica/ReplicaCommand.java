package io.pekkoraft.internal.store.replica;

import io.pekkoraft.Command;
import io.pekkoraft.Query;

/**
 * The requests to the {@link ReplicaStateMachine} of an event group. An event group is a Raft group
 * that stores a share of the entities, and its writer is the actor on the leader's node that
 * validates the clients' writes and proposes them as numbered batches of puts and deletes. The
 * response to each request is the group's {@link Fence} after the request. The fence is the state
 * of the state machine, and contains the current epoch and the number of the last accepted batch.
 */
public sealed interface ReplicaCommand {
  /**
   * Starts a new epoch, in which the sender is the group's only writer. Batches from earlier epochs
   * are rejected from then on.
   *
   * <p>Send this command only to the peer on the writer's own node. If the command were routed to
   * the current leader, a writer whose node has lost the leadership could still start an epoch, and
   * the batches of the new leader's writer would then be rejected.
   */
  record BeginEpoch() implements ReplicaCommand, Command<Fence> {}

  /**
   * Applies puts and deletes atomically, provided that {@code epoch} is the current epoch and
   * {@code number} directly follows the last accepted batch. Otherwise the batch is ignored. Call
   * {@link Fence#contains} on the response to find out whether the batch was accepted.
   */
  record Batch(long epoch, long number, Mutations mutations)
      implements ReplicaCommand, Command<Fence> {}

  /**
   * Reads the group's fence. A writer sends this query as a linearizable read to check that its
   * epoch is still the current epoch.
   */
  record ReadFence() implements ReplicaCommand, Query<Fence> {}
}
