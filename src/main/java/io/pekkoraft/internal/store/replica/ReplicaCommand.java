package io.pekkoraft.internal.store.replica;

import io.pekkoraft.Command;
import io.pekkoraft.Query;

/** The requests to a {@link ReplicaStateMachine}. Each is answered with the fence after it. */
public sealed interface ReplicaCommand {
  /**
   * Begins a new epoch, whose only writer is the sender. Send it only to the peer on the writer's
   * own node: if it were routed to the leader, a deposed writer would depose the next writer.
   */
  record BeginEpoch() implements ReplicaCommand, Command<Fence> {}

  /**
   * Changes the data atomically, if {@code epoch} is current and {@code number} follows the last
   * accepted batch. {@link Fence#contains} tells the outcome.
   */
  record Batch(long epoch, long number, Mutations mutations)
      implements ReplicaCommand, Command<Fence> {}

  /** As a linearizable read, tells a writer whether its epoch is still current. */
  record ReadFence() implements ReplicaCommand, Query<Fence> {}
}
