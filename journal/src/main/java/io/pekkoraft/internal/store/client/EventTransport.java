package io.pekkoraft.internal.store.client;

import io.pekkoraft.PeerId;

/**
 * Delivers lists of requests to the writer of one event group (a Raft group that stores a share of
 * the entities). The writer is the actor that serves the group's requests on the leader's node.
 * {@link WriterClient} chooses the peer that it expects to be the leader, and {@link WriterLink} is
 * the production implementation.
 */
@FunctionalInterface
public interface EventTransport {
  /**
   * Submits a list of requests to the writer on the node of the given peer, without retrying. If
   * the list is sent, each of its requests eventually receives a result or a failure. The timeout
   * of the list limits the wait for each reply, and a large list or result may need several round
   * trips.
   *
   * @return false if the node is unreachable, in which case nothing was sent
   */
  boolean send(PeerId to, ListAttempt list);
}
