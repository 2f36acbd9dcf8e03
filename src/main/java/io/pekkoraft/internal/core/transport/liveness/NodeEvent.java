package io.pekkoraft.internal.core.transport.liveness;

import org.apache.pekko.actor.Address;

/**
 * A change in the reachability of another node, which {@link NodeFailureDetector} reports to its
 * listeners.
 */
public sealed interface NodeEvent {
  Address node();

  /**
   * Reports that a node has started to answer pings.
   *
   * @param uid identifies the node's current run; the uid changes each time the node starts
   */
  record Reachable(Address node, long uid) implements NodeEvent {}

  /**
   * Reports that a node has announced its shutdown. The node still answers the requests that it has
   * already received, but should not be sent new requests.
   */
  record Leaving(Address node) implements NodeEvent {}

  /**
   * Reports that a node no longer answers pings, or that its process has exited. If the node was
   * restarted, a {@link Reachable} event with the new uid follows.
   */
  record Unreachable(Address node) implements NodeEvent {}
}
