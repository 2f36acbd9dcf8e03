package io.pekkoraft.internal.store.client;

import io.pekkoraft.PeerId;

/** Reaches the writers of one group. */
@FunctionalInterface
public interface EventTransport {
  /**
   * Submits a list to the writer on the node of a peer, once. Within the timeout of the list, each
   * of its requests gets an outcome.
   *
   * @return false if the node is not reachable, and nothing was sent
   */
  boolean send(PeerId to, ListAttempt list);
}
