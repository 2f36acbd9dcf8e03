/**
 * The client side of a Raft group. {@code RequestRetrier} finds the leader and retries requests
 * (thesis §6.2). {@code RaftClientActor} is the actor behind {@code RaftClient}; it numbers the
 * commands of its session, so that the group applies a retried command only once (thesis §6.3).
 * {@code SubscriberActor} polls the peers for the values that the state machine publishes to its
 * subscribers while it applies commands.
 */
package io.pekkoraft.internal.core.group.client;
